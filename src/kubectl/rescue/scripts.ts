/*
 * Shell scripts that run in a member's container, as its user. `$1` is the data folder. They need only BusyBox or
 * coreutils.
 */

/** Name of a copy in the data folder, followed by its Raft index. */
export const COPY_PREFIX = 'before-rescue-';

/**
 * Prints the server's status. It skips TLS verification, since no token is sent and the certificate may have expired.
 * It drops the pod's variables, which could point `bao` elsewhere.
 */
const STATUS =
  'env -i PATH="$PATH" HOME=/tmp BAO_CLIENT_TIMEOUT=10 BAO_MAX_RETRIES=0 ' +
  'bao status -address=https://127.0.0.1:8200 -tls-skip-verify -format=json';

/**
 * Prints lines of `name value…`, an empty line, and the status of the server if it responds. `$2` is the folder of the
 * seal key.
 */
export const PROBE = `
for tool in base64 cp dd env mkdir mv rm sha256sum stat sync tr; do
  command -v "$tool" >/dev/null || echo "lacks $tool"
done
cd "$1" || exit
status=$(${STATUS} 2>/dev/null)
echo "free $(stat -f -c '%a %S' .)"
for file in vault.db raft/raft.db; do [ -f "$file" ] && echo "size $(stat -c %s "$file")"; done
for copy in ${COPY_PREFIX}*[0-9]; do [ -d "$copy" ] && echo "copy $copy"; done
for key in "$2"/*; do [ -f "$key" ] && echo "key \${key##*/} $(sha256sum <"$key")"; done
[ -e raft/peers.json ] && echo peers
echo
printf %s "$status"`;

/** Prints block `$3` of size `$2` of the database. */
export const READ_BLOCK = 'dd if="$1/vault.db" bs="$2" skip="$3" count=1 2>/dev/null | base64';

/**
 * Copies both databases into the folder `$2`, unless it exists. A server without a leader writes nothing, which the
 * checksums confirm. The folder gets its name only when it is complete.
 */
export const COPY = `
set -e
trap '' HUP PIPE
cd "$1"
[ -d "$2" ] && exit
rm -rf ${COPY_PREFIX}*.partial
partial="$2.$$.partial"
trap 'rm -rf "$partial"' EXIT
mkdir -p "$partial/raft"
cp vault.db "$partial/"
cp raft/raft.db "$partial/raft/"
sync
[ "$(sha256sum vault.db raft/raft.db)" = "$(cd "$partial" && sha256sum vault.db raft/raft.db)" ] ||
  { echo 'the data changed while it was copied' >&2; exit 1; }
mv "$partial" "$2"`;

/**
 * Writes `$3` as peers.json and stops the server, if its last Raft index is still `$2`: a new leader would have raised
 * it. Both happen in one script that outlives the connection, so no running server is left with the file. Kubernetes
 * restarts the container in the same pod, which keeps its node and its volume.
 */
export const RESTART_WITH_PEERS = `
set -e
trap '' HUP PIPE
cd "$1/raft"
for process in /proc/[0-9]*; do
  case "$(tr '\\0' ' ' 2>/dev/null <"$process/cmdline")" in 'bao server '*) server=\${process##*/} ;; esac
done
[ -n "$server" ] || { echo 'the server does not run' >&2; exit 1; }
case "$(${STATUS})" in
  *"\\"raft_committed_index\\": $2"[!0-9]*) ;;
  *) echo 'its Raft index has changed' >&2; exit 1 ;;
esac
printf %s "$3" >peers.json.new
mv peers.json.new peers.json
kill "$server" || { rm peers.json; exit 1; }`;

/** Renames a peers.json, so that the next start does not read it. */
export const DISABLE_PEERS = 'cd "$1/raft" && { [ ! -e peers.json ] || mv peers.json peers.json.unused; }';
