/** The names of Linux's capabilities; the place of each is its bit. From linux/capability.h. */
const NAMES = [
  ...['CHOWN', 'DAC_OVERRIDE', 'DAC_READ_SEARCH', 'FOWNER', 'FSETID', 'KILL', 'SETGID', 'SETUID', 'SETPCAP'],
  ...['LINUX_IMMUTABLE', 'NET_BIND_SERVICE', 'NET_BROADCAST', 'NET_ADMIN', 'NET_RAW', 'IPC_LOCK', 'IPC_OWNER'],
  ...['SYS_MODULE', 'SYS_RAWIO', 'SYS_CHROOT', 'SYS_PTRACE', 'SYS_PACCT', 'SYS_ADMIN', 'SYS_BOOT', 'SYS_NICE'],
  ...['SYS_RESOURCE', 'SYS_TIME', 'SYS_TTY_CONFIG', 'MKNOD', 'LEASE', 'AUDIT_WRITE', 'AUDIT_CONTROL', 'SETFCAP'],
  ...['MAC_OVERRIDE', 'MAC_ADMIN', 'SYSLOG', 'WAKE_ALARM', 'BLOCK_SUSPEND', 'AUDIT_READ', 'PERFMON', 'BPF'],
  'CHECKPOINT_RESTORE',
].map((name) => `CAP_${name}`);

/**
 * The capabilities that no process on this machine can get, not even root.
 *
 * @param status text of /proc/self/status
 * @param lastCapability text of /proc/sys/kernel/cap_last_cap: the highest one that the kernel knows
 */
export function withheldCapabilities(status: string, lastCapability: string): string[] {
  const bounding = /^CapBnd:\s*([0-9a-f]+)$/m.exec(status)?.[1];
  if (bounding === undefined) return [];
  const granted = BigInt(`0x${bounding}`);
  return NAMES.filter((_, bit) => bit <= Number(lastCapability) && ((granted >> BigInt(bit)) & 1n) === 0n);
}

/**
 * A shell script that stands in for runc and asks for none of the `withheld` capabilities.
 *
 * An engine gives a privileged container every capability the kernel knows, and runc fails when one cannot be had.
 * The script takes them out of runc's process spec: the bundle's for a container, a file of its own
 * for `exec`. Both are JSON on one line, and `capabilities` is an object of lists of names.
 */
export function runcWithout(withheld: readonly string[]): string {
  const inside = String.raw`("capabilities":\{[^}]*)`;
  return String.raw`#!/bin/sh
file= before=
for argument; do
  case $before in
    --bundle | -b) file=$argument/config.json ;;
    --process | -p) file=$argument ;;
  esac
  before=$argument
done
[ -z "$file" ] || sed -E -i '
  :again
  s/${inside}"(${withheld.join('|')})",?/\1/
  t again
  s/${inside},\]/\1]/
  t again
' "$file"
exec runc "$@"
`;
}
