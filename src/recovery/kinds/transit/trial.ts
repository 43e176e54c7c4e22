/** Lets a transit key do its own work. A server can accept a key, show all of it, and still fail to use it. */
import { asFailure, Failure } from '../../../base/failure.ts';
import { BAO } from '../../../printed/bao.ts';
import type { Defect } from '../../common/cautions.ts';
import type { ItemTarget } from '../kind.ts';
import { requestLive } from '../requests.ts';
import { isMlDsa, type StoredTransitKey } from './stored.ts';

const MESSAGE = Buffer.from('Does this key work?').toString('base64');
const ENCRYPTING = /^(aes|x?chacha)/;

/** A key, by its name on the live server. */
interface NamedKey {
  readonly name: string;
  readonly key: StoredTransitKey;
}

/**
 * The keys that do not encrypt and decrypt, or sign and verify. That of the type `hmac` has done its work when it was
 * compared.
 */
export async function findUnusableKeys(target: ItemTarget, keys: readonly NamedKey[]): Promise<Defect[]> {
  const defects: Defect[] = [];
  const untried: NamedKey[] = [];
  for (const each of keys.filter(({ key }) => key.type !== 'hmac' && !key.isPublic && !key.isSoftDeleted)) {
    const failure = await requireWorking(target, each).then(() => undefined, asFailure);
    target.live.signal.throwIfAborted();
    if (failure?.code === 'server-forbidden') untried.push(each);
    else if (failure !== undefined) {
      const hint = `Reload the engine, and run the command again: ${BAO.reloadMount(target)}`;
      defects.push({ text: `transit key ${each.name}: it is there, but cannot be used: ${failure.message}`, hint });
    }
  }
  if (untried.length === 0) return defects;
  const text = `not tried whether ${untried.length} of the transit keys work, since your token may not use them`;
  const hint = `An ML-DSA key signs only once its engine was reloaded: ${BAO.reloadMount(target)}`;
  return [...defects, { text, isUnchecked: true, ...(untried.some(({ key }) => isMlDsa(key.type)) && { hint }) }];
}

async function requireWorking(target: ItemTarget, { name, key }: NamedKey): Promise<void> {
  const context = key.settings['derived'] === true ? { context: MESSAGE } : {};
  const use = async (verb: string, body: object, field: string): Promise<unknown> =>
    (await requestLive(target, 'POST', `${verb}/${name}`, { ...body, ...context }))?.[field];
  if (ENCRYPTING.test(key.type)) {
    const ciphertext = await use('encrypt', { plaintext: MESSAGE }, 'ciphertext');
    if ((await use('decrypt', { ciphertext }, 'plaintext')) !== MESSAGE)
      throw new Failure('server-failed', 'it does not decrypt');
  } else {
    const signature = await use('sign', { input: MESSAGE }, 'signature');
    if ((await use('verify', { input: MESSAGE, signature }, 'valid')) !== true)
      throw new Failure('server-failed', 'it does not verify');
  }
}
