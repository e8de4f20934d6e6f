/** A few settings need a secret or a key, which no file holds. */
import { utf8Bytes } from '../../lib/index.ts';
import type { Cli } from '../cli.ts';
import { refusalOf } from './live-settings.ts';
import type { Change } from './plan.ts';

export function mentionBasis(cli: Cli, change: Change): void {
  const basis = basisOf(cli, change);
  if (basis === undefined) return;
  const warning = `It needs its secret or CA. If there is none, --create-missing creates ${basis.what}`;
  cli.warn({ warnings: [warning] }, change.key);
}

/** Creates the secret or key of a new setting, unless it exists. @throws StrongroomError */
export async function createBasis(cli: Cli, change: Change): Promise<void> {
  const basis = basisOf(cli, change);
  await basis?.read().catch(async (error: unknown) => {
    if (refusalOf(error).traits.grpc !== 'NOT_FOUND') throw error;
    await basis.create();
    cli.warn({ warnings: [`Created ${basis.what}`] }, change.key);
  });
}

function basisOf(cli: Cli, { action, kind: { put }, naming, values }: Change) {
  if (action !== 'create') return undefined;
  const mount = String(naming['mount']);
  const { ca: name } = values;
  if (put.name === 'kmip.putListener' && typeof name === 'string')
    return {
      what: 'a new CA',
      read: () => cli.call('kmip.getCa', { mount, name }),
      create: () => cli.call('kmip.generateCa', { mount, name, keyType: 'ec' }),
    };
  const { path } = naming;
  if (put.engine !== 'kv' || typeof path !== 'string') return undefined;
  return {
    what: 'an empty secret',
    read: () => cli.call('kv.getMetadata', { mount, path }),
    create: () => cli.call('kv.put', { mount, path, data: utf8Bytes('{}'), cas: 0 }),
  };
}
