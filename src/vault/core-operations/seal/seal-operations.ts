import { alias } from '../../plugin/operations/alias.ts';
import type { CallContext } from '../../plugin/operations/contexts.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { Plugin } from '../../plugin/plugin.ts';
import { compromiseOperations } from './compromise-operations.ts';
import { dualControlOperations } from './dual-control-operations.ts';
import { rekeyOperations } from './rekey-operations.ts';
import {
  rotationDueMs,
  rotationDuty,
  type ScheduleDeps,
  scheduleOperations,
} from './rotation-schedule.ts';
import type { SealControls } from './seal-controls.ts';
import * as messages from './seal-messages.ts';

const always = () => true;

type SealStatus = Awaited<ReturnType<SealControls['status']>>;

const WITHHELD =
  'the reason is in its log, and is shown to tokens that may read sys/seal-status, or while it is sealed to clients on its own machine';

/** `seal.*`: the vault authorises and audits these operations, and the seal carries them out. */
export function sealPlugin(seal: SealControls, schedule: ScheduleDeps): Plugin {
  return {
    kind: 'system',
    type: 'seal',
    about: 'The seal: how nodes unseal, and with which keys.',
    forms: { putRotationSchedule: { title: 'Rotation of data keys' } },
    actions: [
      'init',
      'unseal',
      'seal',
      'addSlot',
      'removeSlot',
      'forgetRejectedPins',
      'recordCeremony',
      'rotateKeyring',
      'rotate',
      'rotateRoot',
      'rotateKek',
      'rotateCa',
      'endCompromise',
      'setDualControl',
      'startRekey',
      'cancelRekey',
      'rekey',
      'proveRekey',
      'restartRekeyProof',
      'deleteRekeyBackup',
    ],
    operations: [
      ...openOperations(seal),
      ...slotOperations(seal),
      ...rotateOperations(seal),
      ...compromiseOperations(seal),
      ...dualControlOperations(seal),
      ...scheduleOperations(),
      ...rekeyOperations(() => seal.rekey),
    ],
    duties: [rotationDuty(seal, schedule)],
    async *keys({ storage, namespace }) {
      if (namespace.path !== '') return;
      const { installedAtMs = 0 } = await seal.keyStatus();
      yield* await seal.keys(rotationDueMs(storage, installedAtMs));
    },
  };
}

/** Hides a seal's faults from untrusted callers, because they name files, tokens and modules. */
function visibleTo(context: CallContext, status: SealStatus): SealStatus {
  if (context.isTrusted()) return status;
  const reason = (status.reason ?? '') === '' ? '' : WITHHELD;
  return { ...status, reason, slots: [], nodes: [], caKey: '', hadCompromise: false };
}

/** Operations that must work without a token while the node is sealed. */
function openOperations(seal: SealControls): readonly Operation[] {
  return [
    defineOperation({
      name: 'seal.status',
      summary: 'Shows the state of the seal',
      pathTemplate: 'sys/seal-status',
      capability: 'read',
      access: 'anonymous',
      request: messages.sealStatusRequest,
      response: messages.sealStatusResponse,
      run: {
        kind: 'node',
        at: 'here',
        answersWhenCutOff: true,
        handle: async (context) => visibleTo(context, await seal.status(context)),
      },
    }),
    defineOperation({
      name: 'seal.init',
      summary: 'Initialises the cluster: creates the root key and the first token',
      pathTemplate: 'sys/init',
      capability: 'update',
      access: 'anonymous',
      repeat: 'never',
      request: messages.sealInitRequest,
      response: messages.sealInitResponse,
      run: {
        kind: 'node',
        at: 'leader',
        handle: (context, request) => seal.init(context, request),
      },
    }),
    defineOperation({
      name: 'seal.unseal',
      summary: 'Submits a key share to unseal this node',
      pathTemplate: 'sys/unseal',
      capability: 'update',
      access: 'anonymous',
      repeat: 'never',
      request: messages.sealUnsealRequest,
      response: messages.sealStatusResponse,
      run: {
        kind: 'node',
        at: 'here',
        handle: async (context, request) => visibleTo(context, await seal.unseal(context, request)),
      },
    }),
  ];
}

function slotOperations(seal: SealControls): readonly Operation[] {
  return [
    defineOperation({
      name: 'seal.seal',
      summary: 'Seals all nodes until they are unsealed, also across restarts',
      pathTemplate: 'sys/seal',
      capability: 'update',
      needsSudo: always,
      rootNamespaceOnly: true,
      http: { responseForm: 'nothing' },
      request: messages.sealSealRequest,
      response: messages.sealStatusResponse,
      run: { kind: 'node', at: 'leader', handle: (context) => seal.seal(context) },
    }),
    defineOperation({
      name: 'seal.addSlot',
      summary: 'Adds a seal slot',
      pathTemplate: 'sys/seal/slots/{name}',
      capability: 'update',
      needsSudo: always,
      rootNamespaceOnly: true,
      repeat: 'never',
      request: messages.sealAddSlotRequest,
      consent: (_, request) => seal.actions.addSlot(request),
      response: messages.sealAddSlotResponse,
      run: {
        kind: 'node',
        at: 'leader',
        handle: (context, request) => seal.addSlot(context, request),
      },
    }),
    defineOperation({
      name: 'seal.removeSlot',
      summary: 'Removes a seal slot',
      pathTemplate: 'sys/seal/slots/{name}',
      capability: 'delete',
      needsSudo: always,
      rootNamespaceOnly: true,
      repeat: 'never',
      request: messages.sealRemoveSlotRequest,
      consent: (_, request) => seal.actions.removeSlot(request),
      response: messages.sealChangeResponse,
      run: {
        kind: 'node',
        at: 'leader',
        handle: (context, request) => seal.removeSlot(context, request),
      },
    }),
    defineOperation({
      name: 'seal.forgetRejectedPins',
      summary:
        'Allows refused PINs of a slot to be tried again, because one correct PIN in 256 is mistaken for a refused one',
      pathTemplate: 'sys/seal/rejected-pins/{slot}',
      capability: 'delete',
      needsSudo: always,
      rootNamespaceOnly: true,
      request: messages.sealForgetRejectedPinsRequest,
      response: messages.sealChangeResponse,
      run: {
        kind: 'node',
        at: 'leader',
        handle: (context, request) => seal.forgetRejectedPins(context, request),
      },
    }),
    defineOperation({
      name: 'seal.recordCeremony',
      summary: 'Records which ceremony created or changed the keys',
      pathTemplate: 'sys/ceremonies/{ceremony}',
      capability: 'update',
      needsSudo: always,
      rootNamespaceOnly: true,
      request: messages.sealRecordCeremonyRequest,
      response: messages.sealChangeResponse,
      run: {
        kind: 'node',
        at: 'leader',
        handle: (context, request) => seal.recordCeremony(context, request),
      },
    }),
  ];
}

function rotateOperations(seal: SealControls): readonly Operation[] {
  const [rotateKeyring, ...others] = rotations(seal);
  return [
    ...(rotateKeyring === undefined
      ? []
      : [rotateKeyring, alias(rotateKeyring, 'seal.rotate', 'sys/rotate')]),
    ...others,
    defineOperation({
      name: 'seal.keyStatus',
      summary: 'Shows the current epoch of the keyring',
      pathTemplate: 'sys/key-status',
      capability: 'read',
      rootNamespaceOnly: true,
      http: { responseForm: 'twice' },
      request: messages.sealRotationsRequest,
      response: messages.sealKeyStatusResponse,
      run: { kind: 'node', at: 'leader', handle: () => seal.keyStatus() },
    }),
  ];
}

function rotations(seal: SealControls): readonly Operation[] {
  return [
    defineOperation({
      name: 'seal.rotateKeyring',
      summary: 'Adds a keyring epoch; old values are rewrapped in the background',
      pathTemplate: 'sys/rotate/keyring',
      alsoAt: ['sys/rotate'],
      capability: 'update',
      needsSudo: always,
      rootNamespaceOnly: true,
      repeat: 'never',
      http: { responseForm: 'nothing' },
      request: messages.sealRotateRequest,
      response: messages.sealRotateResponse,
      run: { kind: 'node', at: 'leader', handle: () => seal.rotateKeyring() },
    }),
    defineOperation({
      name: 'seal.rotateRoot',
      summary: 'Creates a new root key, and wraps it for every slot',
      pathTemplate: 'sys/rotate/root',
      capability: 'update',
      needsSudo: always,
      rootNamespaceOnly: true,
      repeat: 'never',
      request: messages.sealRotateRootRequest,
      consent: (_, request) => seal.actions.rotateRoot(request),
      response: messages.sealRotateResponse,
      run: {
        kind: 'node',
        at: 'leader',
        handle: (context, request) => seal.rotateRoot(context, request),
      },
    }),
    defineOperation({
      name: 'seal.rotateKek',
      summary: 'Creates a new wrapping key for a slot',
      pathTemplate: 'sys/rotate/kek/{slot}',
      capability: 'update',
      needsSudo: always,
      rootNamespaceOnly: true,
      repeat: 'never',
      request: messages.sealRotateKekRequest,
      consent: (_, request) => seal.actions.rotateKek(request),
      response: messages.sealRotateResponse,
      run: {
        kind: 'node',
        at: 'leader',
        handle: (context, request) => seal.rotateKek(context, request),
      },
    }),
    defineOperation({
      name: 'seal.rotateCa',
      summary: "Replaces the cluster's CA step by step; repeat it to continue",
      pathTemplate: 'sys/rotate/ca',
      capability: 'update',
      needsSudo: always,
      rootNamespaceOnly: true,
      request: messages.sealRotateCaRequest,
      response: messages.sealRotationsResponse,
      run: {
        kind: 'node',
        at: 'leader',
        handle: (context, request) => seal.rotateCa(context, request),
      },
    }),
    defineOperation({
      name: 'seal.rotations',
      summary: 'Shows the progress of rotations',
      pathTemplate: 'sys/rotate',
      capability: 'read',
      needsSudo: always,
      rootNamespaceOnly: true,
      request: messages.sealRotationsRequest,
      response: messages.sealRotationsResponse,
      run: { kind: 'node', at: 'leader', handle: (context) => seal.rotations(context) },
    }),
  ];
}
