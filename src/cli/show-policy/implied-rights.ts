import { folderPath } from '../input/secret-path.ts';
import type { RehearsedRequest } from './rehearsal.ts';

/** A request, and the one capability that it needs here if it doesn't need all of its usual ones. */
export interface Needed extends RehearsedRequest {
  readonly only?: string;
}

/**
 * Returns the requests whose rights a command needs. Moving or copying also needs the rights to read and write each
 * secret.
 */
export function withImpliedRights(request: RehearsedRequest): readonly Needed[] {
  const { operation, payload } = request;
  if (operation === 'inventory.list') return ofSecretsBelow(payload.below ?? '');
  if (operation === 'kv.diff') return (payload.paths ?? []).flatMap(toCompare);
  if (operation === 'kv.undoPromotion') {
    const target = everySecretAt(`${payload.mount}/${payload.path}`);
    return ['kv.rollback', 'kv.delete'].map((name) => ({ operation: name, payload: target }));
  }
  if (operation === 'kv.previewPromotion') {
    const target = everySecretAt(payload.to ?? '');
    const writes = ['kv.get', 'kv.put'].map((name) => ({ operation: name, payload: target }));
    return [...toCompare(payload.from ?? ''), ...writes];
  }
  if (operation !== 'kv.move' && operation !== 'kv.copy') return [request];
  const from = { ...payload, path: allIn(payload.path ?? '') };
  const there = everySecretAt(payload.to ?? '');
  return [
    { operation, payload: from },
    ...(from.path.endsWith('*') ? [{ operation: 'kv.list', payload: from }] : []),
    { operation: 'kv.get', payload: from },
    ...(operation === 'kv.move' ? [{ operation: 'kv.deleteMetadata', payload: from }] : []),
    { operation: 'kv.put', payload: there, only: 'create' },
    { operation: 'kv.putMetadata', payload: there, only: 'create' },
  ];
}

/** Returns the requests whose rights `inventory` needs to show the secrets in a folder with their owner and age. */
function ofSecretsBelow(below: string): readonly Needed[] {
  const [mount = '', ...folders] = below.split('/').filter((name) => name !== '');
  const payload = { mount: mount || '+', path: [...folders, '*'].join('/') };
  return [
    { operation: 'kv.list', payload },
    { operation: 'kv.getMetadata', payload },
  ];
}

/** Returns the requests whose rights are needed to compare a secret or a folder. */
function toCompare(whole: string): readonly Needed[] {
  const payload = everySecretAt(whole);
  const operations = payload.path.endsWith('*') ? ['kv.list', 'kv.get'] : ['kv.get'];
  return operations.map((operation) => ({ operation, payload }));
}

function everySecretAt(whole: string) {
  const { mount, path } = folderPath(whole, undefined);
  return { mount, path: allIn(path) };
}

/** Adds "*" to a folder's path, so that a policy rule covers everything below it. */
function allIn(path: string): string {
  return path === '' || path.endsWith('/') ? `${path}*` : path;
}
