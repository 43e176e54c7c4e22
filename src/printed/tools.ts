/** The commands of a shell and of common tools that we print. */
import { sh } from '../base/shell.ts';

/**
 * The printed commands of common tools. Words in capitals are for the reader to fill in. Each command has a case in
 * integration/printed/tools.test.ts.
 */
export const TOOL_COMMANDS = {
  // From a file to the snapshot in it
  unzip: (): string => 'unzip FILE',
  untar: (): string => 'tar -xf FILE',
  gunzip: (): string => 'gunzip < FILE > NEW',
  unzstd: (): string => 'zstd -d < FILE > NEW',
  unxz: (): string => 'xz -d < FILE > NEW',
  bunzip2: (): string => 'bzip2 -d < FILE > NEW',
  decodeBase64: (): string => 'base64 -d < FILE > NEW',
  dropStart: ({ bytes }: { readonly bytes: number }): string => sh`tail -c +${String(bytes + 1)} FILE > NEW`,
  decryptAge: (): string => 'age -d -i IDENTITY -o NEW FILE',
  decryptGpg: (): string => 'gpg -d -o NEW FILE',

  // From a snapshot in a wrong form to the one that a server takes
  gzip: (): string => 'gzip < OLD > NEW',
  gzipAgain: (): string => 'gunzip -c OLD | gzip > NEW',
  /**
   * Unpacks a snapshot and packs its files again. The variable keeps the tar of macOS from adding files with
   * attributes.
   */
  packAgain: (): string =>
    'mkdir unpacked && tar -xzf OLD -C unpacked && ' +
    'COPYFILE_DISABLE=1 tar -czf NEW -C unpacked meta.json state.bin SHA256SUMS SHA256SUMS.sealed',

  decryptUnsealKey: (): string => 'base64 --decode | gpg --decrypt',
  unsetVariables: ({ names }: { readonly names: readonly string[] }): string => sh`unset ${names}`,
  changeOwner: ({ owner, path }: { readonly owner: string; readonly path: string }): string =>
    sh`chown -R ${owner} ${path}`,
};
