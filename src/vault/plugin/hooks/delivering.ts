import { hex, type Payload } from '../../../lib/index.ts';
import type { Caller } from '../../records/caller.ts';
import type { MountRef } from '../../records/mount-record.ts';
import type { NamespaceRef } from '../../records/namespace-record.ts';
import { systemArea, systemKind } from '../../records/record-areas.ts';
import { pathSegments } from '../../storage/paths.ts';
import type { RecordArea, StorageTransaction, StorageView } from '../../storage/storage.ts';

/** One version of a value that an engine gives to programs. */
export interface DeliveredVersion {
  /** The path below the mount, as people write it. */
  readonly path: string;
  /** The newest version has the highest number. */
  readonly version: number;
  /** Distinguishes it from the version with the same number of a value that was erased. */
  readonly createdAtMs?: number | undefined;
}

/** Defines which versions an engine returns to programs, so that people can see which program has which one. */
export interface Delivering<Request = Payload, Answer = Payload> {
  /** The type of the engine. */
  readonly engine: string;
  /** The operation that returns the value. */
  readonly operation: string;
  /** The version in a response; undefined if there is none, or if an older version was requested on purpose. */
  delivered(request: Request, response: Answer): DeliveredVersion | undefined;
  /** Returns the current version and when it was written; undefined if there is no value at the path. */
  current(
    storage: StorageView,
    mount: MountRef,
    path: string,
  ): { readonly version: number; readonly sinceMs: number } | undefined;
}

/** Where the programs that have received a value are stored. */
export function deliveriesAt(mount: MountRef, path: string): [RecordArea, readonly string[]] {
  const { namespace } = mount.area(systemKind.deliveries);
  const area = systemArea(namespace, systemKind.deliveries);
  return [area, [hex(mount.uuid), ...pathSegments(path, 'path')]];
}

/** Call it when a value is erased. Otherwise its readers would stay for ever, and count for the next value at its path. */
export function forgetDeliveries(storage: StorageTransaction, mount: MountRef, path: string): void {
  storage.delete(...deliveriesAt(mount, path));
}

/** The program that received a version. */
export interface Recipient {
  /** The owner of the program's token. */
  readonly caller: Caller;
  /** The name that the program reports for itself. */
  readonly consumer: string | undefined;
  readonly namespace: NamespaceRef;
  readonly mount: MountRef;
  readonly nowMs: number;
}

/** A request that was answered. */
export interface AnsweredRequest {
  readonly operation: { readonly name: string };
  readonly request: {
    readonly wrapMs?: number | undefined;
    readonly consumer?: string | undefined;
  };
  readonly payload: Payload;
  readonly caller: Caller | undefined;
  readonly mount: MountRef | undefined;
  readonly namespace: NamespaceRef;
  readonly nowMs: number;
}

/** Records which program received which version. */
export interface DeliveryListener {
  readonly delivering: readonly Delivering[];
  /** Called with each response. */
  answered(request: AnsweredRequest, response: Payload): void;
  /** Records what an agent or proxy reports to have passed on. */
  passedOn(delivered: DeliveredVersion, recipient: Recipient): void;
  /** Records that a program has used a secret through a broker, without receiving it. */
  used(path: string, user: Omit<Recipient, 'consumer'>): void;
}
