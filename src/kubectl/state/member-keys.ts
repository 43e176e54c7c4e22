import { keysInData, type KeyEntries } from '../../seal-keys/key-file.ts';
import { PATHS } from '../../model/server-pod.ts';
import type { Access } from '../connection/access.ts';
import { kubectlExec } from '../connection/exec.ts';
import { kubectlError } from '../connection/kubectl.ts';

/** The keys that a member has, or why they cannot be read. */
export type MemberKeys = { readonly pod: string } & (
  | { readonly keys: KeyEntries; readonly problem?: undefined }
  | { readonly keys?: undefined; readonly problem: string }
);

/** Reads the keys of the member in a pod. */
export type ReadMemberKeys = (pod: string) => Promise<MemberKeys>;

/** Prints each file as `#name`, followed by its base64. */
const PRINT_KEYS = `cd ${PATHS.unseal} && for name in *; do echo "#$name"; base64 "./$name" || exit; done`;

/** Reads through `kubectl exec`. A pod keeps the files of a Secret that was deleted. */
export function memberKeyReader(access: Pick<Access, 'flags'>, signal: AbortSignal): ReadMemberKeys {
  return async (pod) => {
    const { code, output, errors } = await kubectlExec(access)(pod, ['sh', '-c', PRINT_KEYS], signal);
    if (code !== 0) return { pod, problem: kubectlError(errors) };
    const files = [...output.matchAll(/^#(.+)\n([^#]*)/gm)].map(
      ([, name = '', text = '']) => [name, text] as const,
    );
    const { key, ...others } = keysInData(Object.fromEntries(files));
    return key === undefined ? { pod, problem: 'it has no seal key' } : { pod, keys: { key, ...others } };
  };
}
