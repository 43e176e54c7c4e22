import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { LuaFactory } from 'wasmoon';

const RULE = readFileSync(join(import.meta.dirname, '../../docs/gitops/health.lua'), 'utf8');

/** What Argo CD shows of an object, by the manual's health check. */
export async function argo(object: object): Promise<{ readonly status: string; readonly message: string }> {
  const lua = await new LuaFactory().createEngine();
  try {
    lua.global.set('obj', object);
    return (await lua.doString(RULE)) as { status: string; message: string };
  } finally {
    lua.global.close();
  }
}
