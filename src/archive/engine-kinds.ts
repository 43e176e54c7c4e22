/**
 * The code, name and unit of each kind of engine. Manifests store the codes: never change or reuse one. Auth
 * methods have `a`, and namespaces `n`.
 */
const KINDS = {
  kv2: { code: 'k', name: 'KV 2 engine', unit: 'entries' },
  transit: { code: 't', name: 'transit engine', unit: 'keys' },
  pki: { code: 'p', name: 'PKI engine', unit: 'entries' },
  ssh: { code: 's', name: 'SSH engine', unit: 'entries' },
  ldap: { code: 'l', name: 'LDAP engine', unit: 'entries' },
  identity: { code: 'i', name: 'identity store', unit: 'entries' },
  external: { code: 'e', name: 'list of external keys', unit: 'keys' },
} as const;
const UNKNOWN = { code: 'x', name: 'secrets engine', unit: 'entries' } as const;

/**
 * The kinds of engine that storage keys show. The keys of others, such as database and TOTP, could as well be secrets
 * of KV version 1.
 */
export type EngineKind = keyof typeof KINDS;

/** What messages call an engine, and what its lasting `entries` count, in the plural. */
export function describeEngine(kind: EngineKind | undefined): { name: string; unit: string } {
  const { name, unit } = kind === undefined ? UNKNOWN : KINDS[kind];
  return { name, unit };
}

/** The letter that stands for a kind in a manifest. */
export function codeOfKind(kind: EngineKind | undefined): string {
  return (kind === undefined ? UNKNOWN : KINDS[kind]).code;
}

/** The kind of a letter; undefined if the letter stands for none. */
export function kindOfCode(code: string): EngineKind | undefined {
  return (Object.keys(KINDS) as EngineKind[]).find((kind) => KINDS[kind].code === code);
}
