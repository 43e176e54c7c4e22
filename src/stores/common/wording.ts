import { byPlace, flag, words } from '../../base/words.ts';

/** Where the bucket credentials are. */
export const CREDENTIALS = byPlace({
  kubernetes: 'the credentials Secret',
  machine: flag('credentials-dir'),
});

/** Where the bucket credentials are, for the beginning of a sentence. */
export const THE_SECRET = byPlace({ kubernetes: 'The Secret', machine: flag('credentials-dir') });

/** What a cloud gives an identity to, for a login without bucket credentials. */
export const IDENTITY_HOLDER = byPlace({
  kubernetes: 'the ServiceAccount of the backup',
  machine: 'this machine',
});

/** The clock that a store compares with its own. */
export const CLOCK = words`the clock of ${byPlace({ kubernetes: 'the node', machine: 'this machine' })}`;
