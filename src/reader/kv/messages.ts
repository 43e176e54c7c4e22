/** The protobuf messages of KV version 2, and how the API shows them. */
import type { Metadata, VersionState } from '../../archive/opened-backup.ts';
import { parseFields, type ProtobufField } from '../../archive/protobuf.ts';
import { UnknownLayout } from '../failures.ts';
import { compareNames } from '../folders.ts';

/** Numbers of the fields. Those from 400 on are OpenBao's own. */
const CONFIG = { maxVersions: 1, casRequired: 2, deleteVersionAfter: 3, metadataCasRequired: 400 };
const METADATA = {
  name: 1,
  versions: 2,
  currentVersion: 3,
  oldestVersion: 4,
  created: 5,
  updated: 6,
  maxVersions: 7,
  casRequired: 8,
  deleteVersionAfter: 9,
  custom: 10,
  metadataCasRequired: 400,
  metadataVersion: 401,
};
const VERSION_STATE = { created: 1, deletion: 2, destroyed: 3 };
const VERSION = { data: 1 };
/** Numbers of the fields of an item of a map, and of a time or a duration. */
const KEY = 1;
const VALUE = 2;
const SECONDS = 1;
const NANOSECONDS = 2;

/** The end of the year 9999, the last time that protobuf allows. */
const MAX_SECONDS = 253_402_300_799;

/** A message whose fields are read on demand. A field that is missing has its default, as in protobuf. */
class Message {
  readonly #fields: readonly ProtobufField[];

  constructor(bytes: Buffer) {
    const fields = parseFields(bytes);
    if (fields === undefined) throw unknownFormat();
    this.#fields = fields;
  }

  number(number: number): number {
    const value = this.#find(number) ?? 0;
    if (typeof value !== 'number') throw unknownFormat();
    return value;
  }

  bytes(number: number): Buffer | undefined {
    const value = this.#find(number);
    if (typeof value === 'number') throw unknownFormat();
    return value;
  }

  message(number: number): Message | undefined {
    const bytes = this.bytes(number);
    return bytes && new Message(bytes);
  }

  /** The items of a map. */
  items(wanted: number): Message[] {
    return this.#fields
      .filter(({ number }) => number === wanted)
      .map(({ value }) => {
        if (typeof value === 'number') throw unknownFormat();
        return new Message(value);
      });
  }

  #find(wanted: number): ProtobufField['value'] | undefined {
    return this.#fields.findLast(({ number }) => number === wanted)?.value;
  }
}

function unknownFormat(): UnknownLayout {
  return new UnknownLayout('has a KV engine of version 2 with entries of an unknown format');
}

/** The settings of an engine. @param stored undefined if none was ever set */
export function parseConfig(stored: Buffer = Buffer.alloc(0)): Record<string, unknown> {
  const config = new Message(stored);
  return {
    max_versions: config.number(CONFIG.maxVersions),
    cas_required: config.number(CONFIG.casRequired) !== 0,
    metadata_cas_required: config.number(CONFIG.metadataCasRequired) !== 0,
    delete_version_after: formatGoDuration(config.message(CONFIG.deleteVersionAfter)),
  };
}

/** The JSON of one version's values. */
export function dataOfVersion(stored: Buffer): Buffer | undefined {
  return new Message(stored).bytes(VERSION.data);
}

/** The stored metadata of one secret. */
export class StoredMetadata {
  readonly #message: Message;

  constructor(stored: Buffer) {
    this.#message = new Message(stored);
  }

  /** The name of the secret, as its first request spelled it. */
  get name(): string {
    const name = this.#message.bytes(METADATA.name);
    if (name === undefined) throw unknownFormat();
    return name.toString();
  }

  /** The number of its latest version. */
  get latest(): number {
    return this.#message.number(METADATA.currentVersion);
  }

  /** The numbers of all its versions. */
  get versions(): number[] {
    return this.#message.items(METADATA.versions).map((item) => item.number(KEY));
  }

  /** When its latest version was or will be deleted, in RFC 3339; empty if never. */
  get latestDeletionTime(): string {
    const { latest } = this;
    const item = this.#message.items(METADATA.versions).find((each) => each.number(KEY) === latest);
    return formatGoTime(item?.message(VALUE)?.message(VERSION_STATE.deletion));
  }

  /** All of it, as the API shows it. */
  forApi(): Metadata {
    const message = this.#message;
    const text = (item: Message, number: number): string => item.bytes(number)?.toString() ?? '';
    const custom = message
      .items(METADATA.custom)
      .map((item) => [text(item, KEY), text(item, VALUE)] as const)
      .sort(([one], [other]) => compareNames(one, other));
    const versions = message
      .items(METADATA.versions)
      .map((item) => [item.number(KEY), stateOf(item.message(VALUE))] as const);
    return {
      versions: Object.fromEntries(versions),
      current_version: this.latest,
      oldest_version: message.number(METADATA.oldestVersion),
      current_metadata_version: message.number(METADATA.metadataVersion),
      created_time: formatGoTime(message.message(METADATA.created)),
      updated_time: formatGoTime(message.message(METADATA.updated)),
      max_versions: message.number(METADATA.maxVersions),
      cas_required: message.number(METADATA.casRequired) !== 0,
      metadata_cas_required: message.number(METADATA.metadataCasRequired) !== 0,
      delete_version_after: formatGoDuration(message.message(METADATA.deleteVersionAfter)),
      custom_metadata: custom.length === 0 ? null : Object.fromEntries(custom),
    };
  }
}

function stateOf(version: Message | undefined): VersionState {
  return {
    created_time: formatGoTime(version?.message(VERSION_STATE.created)),
    deletion_time: formatGoTime(version?.message(VERSION_STATE.deletion)),
    destroyed: (version?.number(VERSION_STATE.destroyed) ?? 0) !== 0,
  };
}

/** RFC 3339 with nanoseconds, without trailing zeros; empty if there is no time. */
function formatGoTime(time: Message | undefined): string {
  if (time === undefined) return '';
  const seconds = time.number(SECONDS);
  if (seconds < 0 || seconds > MAX_SECONDS) throw unknownFormat();
  return `${new Date(seconds * 1_000).toISOString().slice(0, 19)}${fractionOf(time)}Z`;
}

/**
 * A duration as Go writes it, such as `1h0m0s`. The API takes only whole seconds, and stores -1 to turn off the
 * deletion in a whole engine.
 */
function formatGoDuration(duration: Message | undefined): string {
  const signed = duration?.number(SECONDS) ?? 0;
  if (duration !== undefined && fractionOf(duration) !== '') throw unknownFormat();
  const total = Math.abs(signed);
  const hours = total < 3_600 ? '' : `${Math.floor(total / 3_600)}h`;
  const minutes = total < 60 ? '' : `${Math.floor(total / 60) % 60}m`;
  return `${signed < 0 ? '-' : ''}${hours}${minutes}${total % 60}s`;
}

function fractionOf(time: Message): string {
  const nanoseconds = time.number(NANOSECONDS);
  if (nanoseconds < 0 || nanoseconds >= 1e9) throw unknownFormat();
  return nanoseconds === 0 ? '' : `.${String(nanoseconds).padStart(9, '0').replace(/0+$/, '')}`;
}
