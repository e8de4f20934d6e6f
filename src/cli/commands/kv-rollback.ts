import { hasCode, StrongroomError } from '../../lib/index.ts';
import type { RequestOf, ResponseOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import { isUnknownField } from '../errors/unknown-field.ts';

/** Rolls a secret back at a node of any release: 0.2.0 knows no `cas`, and 0.2.1 needs it under `cas_required`. */
export async function kvRollback(
  cli: Cli,
  secret: RequestOf<'kv.getMetadata'>,
): Promise<ResponseOf<'kv.rollback'>> {
  const request = { ...secret, version: cli.options.number('version') ?? 0 };
  try {
    return await cli.call('kv.rollback', { ...request, cas: cli.options.number('cas') });
  } catch (cause) {
    if (isUnknownField(cause))
      throw new StrongroomError(
        'request.invalid',
        'Cannot roll back with --cas: a node runs 0.2.0 or older, which cannot check it. Upgrade the node, or leave the flag out',
        { cause },
      );
    if (!hasCode(cause, 'kv.check-and-set-required')) throw cause;
    const { currentVersion } = await cli.call('kv.getMetadata', secret).catch((error: unknown) => {
      throw hasCode(error, 'auth.permission-denied', 'auth.approval-needed') ? cause : error;
    });
    return await cli.call('kv.rollback', { ...request, cas: currentVersion });
  }
}
