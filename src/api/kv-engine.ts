/** What the entry of a secrets engine in `sys/mounts` says about KV. */

/** Whether a secrets engine has secrets that can be read again. */
export function isKv({ type }: { readonly type: string }): boolean {
  return type === 'kv' || type === 'generic';
}

/** Version of a KV engine. */
export function engineOf({
  options,
}: {
  readonly options?: Readonly<Record<string, string>> | null | undefined;
}): 1 | 2 {
  return options?.version === '2' ? 2 : 1;
}
