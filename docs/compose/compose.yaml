# The services that the script backup-executor runs. `docker compose up` does not start them, because of their profile.
services:
  # Makes backups. It has no seal key.
  bao-backup:
    image: localhost/backup-executor
    pull_policy: never
    profiles: [bao-backup]
    env_file: settings.env
    read_only: true
    security_opt: ['no-new-privileges:true']
    # If OpenBao is not in the project's default network:
    #networks: [backend]
    # For backups to a folder, and for the CA of OpenBao's certificate:
    #volumes:
    #  - { type: bind, source: /mnt/backups/openbao, target: /backups, bind: { create_host_path: false } }
    #  - ./ca.pem:/ca.pem:ro

  # Opens backups, for rehearsals and in an outage. It reads the seal from OpenBao's volumes, which needs root.
  bao-backup-open:
    extends: { service: bao-backup }
    user: '0'
    volumes_from: ['openbao:ro']
    volumes: ['./files:/files', /tmp]
    working_dir: /files
    environment:
      REHEARSAL_SERVER: /files/bao
      # What OpenBao gets as -config. If its seal takes variables, add them here too.
      REHEARSAL_SEAL_FILE: /openbao/config
