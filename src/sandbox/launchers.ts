import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** A command line that runs a program with restrictions. */
export type Confine = (program: string, ...args: readonly string[]) => readonly [string, readonly string[]];

/**
 * A tool that restricts itself, without any privilege, and then becomes a program. Node cannot make the system calls
 * for that. The kernel kills the program when this process ends, because it has a cluster's keys in memory.
 */
export interface Launcher {
  readonly name: string;
  /** @param filter path of a seccomp filter to load */
  readonly confine: (filter?: string) => Confine;
}

/** What each launcher prints if the program cannot be run. */
export const NOT_EXECUTED = /^(setpriv|perl|python3): failed to execute /;

/** The number of the system call `prctl`. */
const PRCTL: Readonly<Record<string, number>> = { x64: 157, arm64: 167 };

// Both scripts call prctl: 38 is PR_SET_NO_NEW_PRIVS, 1 PR_SET_PDEATHSIG with SIGKILL, and 22 PR_SET_SECCOMP with a
// filter.
const PERL = String.raw`
my ($prctl, $file, @command) = @ARGV;
sub prctl {
  my ($option, $first, $second) = @_;
  syscall($prctl + 0, $option, $first, $second, 0, 0) == 0 or die "prctl $option: $!\n"
}
prctl(38, 1, 0);
prctl(1, 9, 0);
if ($file ne '') {
  open(my $in, '<:raw', $file) or die "$file: $!\n";
  my $filter = do { local $/; <$in> };
  prctl(22, 2, pack('S x6 P', length($filter) / 8, $filter));
}
exec { $command[0] } @command;
die "perl: failed to execute $command[0]: $!\n";`;

const PYTHON = String.raw`
import ctypes, os, struct, sys
file, command = sys.argv[1], sys.argv[2:]
libc = ctypes.CDLL(None, use_errno=True)
def prctl(*args):
    if libc.prctl(*map(ctypes.c_ulong, args + (0, 0))):
        sys.exit('prctl %d: %s' % (args[0], os.strerror(ctypes.get_errno())))
prctl(38, 1, 0)
prctl(1, 9, 0)
if file:
    steps = ctypes.create_string_buffer(open(file, 'rb').read())
    program = ctypes.create_string_buffer(struct.pack('HP', len(steps) // 8, ctypes.addressof(steps)))
    prctl(22, 2, ctypes.addressof(program))
try:
    os.execvp(command[0], command)
except OSError as error:
    sys.exit('python3: failed to execute %s: %s' % (command[0], error.strerror))`;

function launcher(name: string, options: (filter: string) => readonly string[], path = name): Launcher {
  return {
    name,
    confine:
      (filter = '') =>
      (...command) => [path, [...options(filter), ...command]],
  };
}

/**
 * The launchers to try, in this order. `setpriv` loads filters since util-linux 2.40, and our image has it next to
 * Node. Every Debian and Ubuntu has Perl; Red Hat's systems have Python.
 */
export function launchers(): Launcher[] {
  const own = join(dirname(process.execPath), 'setpriv');
  return [
    launcher(
      'setpriv',
      (filter) => ['--no-new-privs', '--pdeathsig=KILL', ...(filter === '' ? [] : ['--seccomp-filter', filter])],
      existsSync(own) ? own : 'setpriv',
    ),
    launcher('perl', (filter) => ['-e', PERL, '--', String(PRCTL[process.arch]), filter]),
    // Isolated, so that it imports nothing from the working directory.
    launcher('python3', (filter) => ['-I', '-S', '-c', PYTHON, filter]),
  ];
}
