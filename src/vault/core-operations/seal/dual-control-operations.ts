import { StrongroomError } from '../../../lib/index.ts';
import { records } from '../../namespaces/stored-namespaces.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { NamespaceRecord } from '../../records/namespace-record.ts';
import { decodeRecord } from '../../records/record-areas.ts';
import type { StorageView } from '../../storage/storage.ts';
import type { SealControls } from './seal-controls.ts';
import * as messages from './seal-messages.ts';

const PATH = 'sys/dual-control';

export function dualControlOperations(seal: SealControls): readonly Operation[] {
  return [
    defineOperation({
      name: 'seal.getDualControl',
      summary: 'Shows whether custodians must consent to changes of keys and members',
      pathTemplate: PATH,
      capability: 'read',
      access: 'anonymous',
      request: {},
      response: messages.sealDualControlResponse,
      run: { kind: 'node', at: 'leader', handle: () => seal.getDualControl() },
    }),
    defineOperation({
      name: 'seal.setDualControl',
      summary: "Turns dual control on or off, with the custodians' consent",
      pathTemplate: PATH,
      capability: 'update',
      needsSudo: () => true,
      rootNamespaceOnly: true,
      request: messages.sealSetDualControlRequest,
      response: messages.sealDualControlResponse,
      async consent({ storage, signal }, request) {
        const action = await seal.actions.setDualControl(request, signal);
        if (action !== undefined && request.enabled) await refuseMoves(storage);
        return action;
      },
      run: {
        kind: 'node',
        at: 'leader',
        handle: (context, request) => seal.setDualControl(context, request),
      },
    }),
  ];
}

/** A move ends by destroying a key, and one person may have consented to a move that began earlier. */
async function refuseMoves(storage: StorageView): Promise<void> {
  for await (const { value } of storage.walk(records, [])) {
    const { leaving, deleting } = decodeRecord<NamespaceRecord>(value);
    if (leaving === undefined || deleting === true) continue;
    throw new StrongroomError(
      'seal.dual-control',
      `Cannot turn dual control on: the namespace "${leaving.top}" is moving to another cluster; finish or cancel that first`,
    );
  }
}
