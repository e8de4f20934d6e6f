import type { Plugin } from '../../../vault/index.ts';
import { arrivalOperations } from './arrivals.ts';
import { consentOperations } from './consents.ts';
import type { ExportDeps } from './export-deps.ts';
import { moveOperations } from './move-operations.ts';
import { readOperations } from './read-operations.ts';
import { Senders } from './senders.ts';

/**
 * `export.*`: the ways out of the vault. An archive or another vault gets what the caller reads through ordinary
 * operations, and with the custodians' consent also keys. Another cluster gets stored records, sealed for it.
 *
 * `forget` drops running transfers. Call it when the node is sealed or stops.
 */
export function exportPlugin(deps: ExportDeps): Plugin & { forget(): void } {
  const senders = new Senders(deps);
  return {
    kind: 'system',
    type: 'export',
    about: 'Exports secrets and keys, and moves namespaces between clusters.',
    actions: [
      'askConsent',
      'agree',
      'withdrawConsent',
      'send',
      'page',
      'finishMove',
      'cancelMove',
      'receive',
      'discardArrival',
    ],
    errors: {
      'export.no-consent': { grpc: 'PERMISSION_DENIED', http: 403, retry: 'never' },
      'export.interrupted': { grpc: 'ABORTED', http: 409, retry: 'never' },
      'export.refused': { grpc: 'FAILED_PRECONDITION', http: 400, retry: 'never' },
    },
    operations: [
      ...readOperations(deps),
      ...consentOperations(deps),
      ...senders.operations(),
      ...moveOperations(deps),
      ...arrivalOperations(deps),
    ],
    forget() {
      senders.forget();
    },
  };
}
