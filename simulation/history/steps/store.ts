import * as fc from 'fast-check';
import { keyInRow, OLDEST } from '../../people/restores.ts';
import type { Right } from '../../store/memory-store.ts';
import { folderOf, type Site } from '../../world/site.ts';
import { oneOf, stepsFor } from '../step.ts';

const step = stepsFor<Site>();
const ALL_RIGHTS: readonly Right[] = ['list', 'read', 'write', 'delete'];
/** The size from which an object counts as a snapshot. Manifests, marks and the index are smaller. */
const SNAPSHOT_BYTES = 5_000;

/** What goes wrong with a store. A fault lasts until the same step comes again, or `repairStore`. */
export const STORE_STEPS = [
  step('storeOutage', {
    run(scene) {
      const { bucket } = scene.site;
      bucket.isDown = !bucket.isDown;
      return bucket.isDown ? 'The store goes down.' : 'The store is back.';
    },
  }),
  step('storeFull', {
    weight: 1,
    run(scene) {
      const { bucket } = scene.site;
      bucket.isFull = !bucket.isFull;
      return bucket.isFull ? 'The store is full.' : 'The store has room again.';
    },
  }),
  step('limitRights', {
    weight: 1,
    parameters: { without: oneOf<Right[]>(['delete'], ['write', 'delete'], ['list', 'read', 'delete']) },
    run({ world }, { without }) {
      world.rights.set(
        'backups',
        ALL_RIGHTS.filter((right) => !without.includes(right)),
      );
      return `The credentials of backups lose the right to ${without.join(', ')}.`;
    },
  }),
  step('listingLags', {
    weight: 1,
    run(scene) {
      scene.site.bucket.listingLag = 5_000;
      return 'Listings show changes only after five seconds.';
    },
  }),
  step('listingEndsEarly', {
    weight: 1,
    run(scene) {
      const { bucket } = scene.site;
      if (!bucket.isVersioned) return undefined;
      const keys = [...bucket.histories(folderOf(scene.site.settings)).keys()];
      bucket.listingEndsAfter = keys.filter((key) => key.includes('.snap')).length + 2;
      return 'The folder nears the size at which a listing with deleted keys ends early, as on SeaweedFS.';
    },
  }),
  step('repairStore', {
    isReaction: true,
    weight: 3,
    run(scene) {
      const { bucket } = scene.site;
      const isWhole = !bucket.isDown && !bucket.isFull && scene.world.mayBackups(...ALL_RIGHTS);
      Object.assign(bucket, { isDown: false, isFull: false });
      scene.world.rights.set('backups', ALL_RIGHTS);
      return isWhole ? undefined : 'The store works again, with all rights.';
    },
  }),
  step('lifecycleRule', {
    parameters: { days: oneOf(0, 1), onlyLarge: fc.boolean() },
    run(scene, { days, onlyLarge }) {
      const { bucket } = scene.site;
      const before = bucket.objects().length;
      bucket.expire({ days, minBytes: onlyLarge ? SNAPSHOT_BYTES : 0 });
      if (bucket.objects().length === before) return undefined;
      return (
        'A lifecycle rule deletes all ' +
        `${onlyLarge ? 'snapshots' : 'objects'}${days > 0 ? ' older than a day' : ''}.`
      );
    },
  }),
  step('damageSnapshot', {
    parameters: { row: oneOf(0, 1, OLDEST, OLDEST) },
    run(scene, { row }) {
      const { bucket } = scene.site;
      const { key, body, modified } = bucket.get(keyInRow(scene, row) ?? '') ?? {};
      if (key === undefined || body === undefined) return undefined;
      const damaged = Buffer.from(body);
      const middle = damaged.length >> 1;
      damaged.writeUInt8(damaged.readUInt8(middle) ^ 1, middle);
      bucket.put(key, damaged, modified);
      scene.model.damaged.set(key, { isFound: false });
      return `A bit flips in ${key}.`;
    },
  }),
  step('moveBucket', {
    run(scene) {
      const { world, site } = scene;
      const from = site.settings.bucket;
      const old = scene.site.bucket;
      if (old.isDown || old.objects().length === 0) return undefined;
      const bucket = `${from.replace(/-\d+$/, '')}-${Number(from.split('-').at(-1)) + 1}`;
      old.copyTo(world.addBucket(bucket, old.options));
      world.buckets.delete(from);
      site.configure({ bucket });
      return `A person moves all objects into the bucket ${bucket}, where they get new file times.`;
    },
  }),
  step('verifyAll', {
    isReaction: true,
    weight: 4,
    parameters: { asRoutine: oneOf(false, false, false, true) },
    async run(scene, { asRoutine }) {
      const { world, site, model } = scene;
      const { isDown, isFull } = scene.site.bucket;
      if (!asRoutine && model.unnoticedDamage === 0) return undefined;
      await world.finish(site.startExecutor(['verify', '--all']));
      if (!isDown && !isFull) for (const damage of model.damaged.values()) damage.isFound = true;
      return 'A person verifies all backups.';
    },
  }),
];
