/** The parts of a CRD's schema that have descriptions. */
type Described = {
  readonly description?: string | undefined;
  readonly properties?: Readonly<Record<string, Described>>;
  readonly items?: Described;
};

/** The fewest fields of an object that later ones refer to. Objects with fewer are not worth a reference. */
const MIN_FIELDS = 3;

/**
 * A schema in which an object with the same fields as an earlier one refers to it, and keeps only the descriptions that
 * differ.
 */
export function withoutRepeats(root: Described, rootPath: string): Described {
  const firsts = new Map<string, { readonly path: string; readonly schema: Described }>();
  const visit = (schema: Described, path: string): Described => {
    const fields = Object.keys((schema.items ?? schema).properties ?? {});
    const first = firsts.get(fields.join());
    if (first === undefined) {
      if (fields.length >= MIN_FIELDS) firsts.set(fields.join(), { path, schema });
      return mapFields(schema, (field, name) => visit(field, `${path}.${name}`));
    }
    const description = [schema.description, `Fields as in ${first.path}.`].filter(Boolean).join(' ');
    const brief = { ...withoutSame(schema, first.schema), description };
    return JSON.stringify(brief).length < JSON.stringify(schema).length ? brief : schema;
  };
  return visit(root, rootPath);
}

function withoutSame(schema: Described, first: Described | undefined): Described {
  const { description, ...rest } = schema;
  return mapFields(description === first?.description ? rest : schema, (field, name) =>
    withoutSame(field, (first?.items ?? first)?.properties?.[name]),
  );
}

/** Changes each field of an object, or of the objects in a list. */
function mapFields(schema: Described, change: (field: Described, name: string) => Described): Described {
  if (schema.items !== undefined) return { ...schema, items: mapFields(schema.items, change) };
  if (schema.properties === undefined) return schema;
  const fields = Object.entries(schema.properties).map(([name, field]) => [name, change(field, name)] as const);
  return { ...schema, properties: Object.fromEntries(fields) };
}
