import { join } from 'node:path';
import { type ApiServerOptions, portlessHttp } from '../../../api/index.ts';
import type { SealWrapKey } from '../../../barrier/index.ts';
import { StrongroomError } from '../../../lib/index.ts';
import { quietLogger, quietMetrics } from '../../../lib/telemetry/index.ts';
import { anyMethods, decodeStrictly, encodeMessage } from '../../../lib/wire/index.ts';
import { SEAL_WRAP_RECORD } from '../../../seal/index.ts';
import type { Store, Transaction } from '../../../store/index.ts';
import { type AuditSink, noHsms, type Rehearse, type RunningVault } from '../../../vault/index.ts';
import { applyTo, stageState } from '../../backups/snapshots/staged-state.ts';
import type { Needs } from '../../cluster/needs.ts';
import { SystemRecords } from '../../cluster/records/system-records.ts';
import { bytesForCopy, copiesFolder } from '../../machine/data-directory/state-copies.ts';
import { Closers } from '../../machine/process/closers.ts';
import { Gate } from '../gate.ts';
import { openVault, type ProcessDeps } from '../open-vault.ts';
import { importOnly, notRehearsed } from './import-only.ts';

/** What the copy shares with the node's own vault. */
export interface CopyDeps {
  readonly gate: Gate;
  readonly controls: Pick<ProcessDeps, 'seal' | 'cluster' | 'audit' | 'recovery' | 'sinks'>;
  readonly sealWrapKey: SealWrapKey;
  readonly facts: ApiServerOptions['facts'];
}

export interface VaultCopy extends AsyncDisposable {
  readonly handle: Rehearse;
}

type NodeParts = Needs<'space' | 'store'>;

/** Opens a vault on a copy of this node's state. @throws StrongroomError `store.disk-full`, `seal.sealed` */
export async function openVaultCopy(node: NodeParts, deps: CopyDeps): Promise<VaultCopy> {
  const closers = new Closers(node.log);
  try {
    const store = await copyState(node, closers);
    const vault = importOnly(await openCopied(node, deps, store, closers));
    return {
      handle: handlerOf(node, deps, vault),
      [Symbol.asyncDispose]: () => closers.closeAll(),
    };
  } catch (error) {
    await closers.closeAll();
    throw error;
  }
}

async function copyState(
  { config, space, store, clock }: NodeParts,
  closers: Closers,
): Promise<Store> {
  if (space.roomBytes < (await bytesForCopy(config.dataDir)))
    throw new StrongroomError(
      'store.disk-full',
      "Cannot check the import: the leader's disk has no space for a copy of its state",
    );
  // A node empties this folder when it starts.
  const directory = join(copiesFolder(config.dataDir), 'rehearsal');
  const staged = await stageState({ directory, clock }, async (copy) => {
    await using snapshot = await store.openSnapshot();
    await copy.installSnapshot(snapshot.meta, snapshot.chunks());
  });
  return closers.own('store', staged).store;
}

async function openCopied(
  node: NodeParts,
  deps: CopyDeps,
  store: Store,
  closers: Closers,
): Promise<RunningVault> {
  const { config, clock, random, identity } = node;
  const { seal, cluster, audit, recovery, sinks } = deps.controls;
  const commit = (transaction: Transaction) => applyTo(store, transaction);
  const records = new SystemRecords(store, commit);
  // A check must not create the cluster's first seal-wrap key.
  const trialKey = records.get(SEAL_WRAP_RECORD) === undefined ? random.bytes(32) : undefined;
  const gate = closers.own(
    'gate',
    new Gate({
      records,
      clusterId: identity.clusterId,
      random,
      sealWrapKey: (epoch) => trialKey ?? deps.sealWrapKey(epoch),
      log: quietLogger,
    }),
  );
  const { root } = deps.gate.keyring;
  if (root !== undefined) gate.keyring.open(root);
  closers.add(
    'seal',
    deps.gate.keyring.onBarrier(() => gate.keyring.close()),
  );
  const quiet = {
    config,
    store,
    clock,
    tracing: undefined,
    log: quietLogger,
    metrics: quietMetrics,
  };
  const opened = await openVault(quiet, gate, {
    access: {
      commit,
      isLeader: () => true,
      requireDiskSpace: () => node.space.require(),
      freshen: () => Promise.resolve(),
      stateAge: () => ({ ageMs: 0, inOutage: false }),
      forward: () => Promise.reject(notRehearsed()),
      prepareSealWrap: () =>
        config.seal.slots.some(({ kind }) => kind !== 'shamir')
          ? Promise.resolve()
          : Promise.reject(new StrongroomError('seal.slot-unfit', 'The seal has no HSM')),
      namespaceKeys: gate.keyring.namespaceKeys,
    },
    hsms: noHsms,
    sinks: sinks.map(marked),
    seal,
    cluster,
    audit,
    recovery,
    random,
  });
  closers.add('vault', () => opened.vault.stop());
  closers.own('reserved identity', opened.reservation);
  closers.own('plug-ins', opened.external);
  return opened.vault;
}

/** The copy has real secrets, so its requests are audited. Their operations get a prefix, because they changed nothing. */
function marked(sink: AuditSink): AuditSink {
  const { name, kind, target, isSynced = false } = sink;
  return {
    name,
    kind,
    target,
    isSynced,
    append: ({ type, members: [first = '', ...others] }) =>
      sink.append({ type, members: [first.replace('"operation":"', '$&rehearsal:'), ...others] }),
    head: () => sink.head(),
    close: () => Promise.resolve(),
  };
}

function handlerOf(
  { clock, random, log }: NodeParts,
  { facts }: CopyDeps,
  vault: RunningVault,
): Rehearse {
  const http = portlessHttp({ vault, facts, clock, random, log, metrics: quietMetrics });
  return async (
    { step, path, body, token, inNamespace },
    { remoteAddress, correlationId, signal },
  ) => {
    if (step === 'call') {
      const method = anyMethods.get(path);
      if (method === undefined || !path.startsWith('import.')) throw notRehearsed();
      const { payload } = await vault.handle({
        operation: path,
        payload: decodeStrictly(method.request, body),
        requestId: undefined,
        consistency: undefined,
        namespace: inNamespace,
        token,
        remoteAddress,
        correlationId,
        signal,
      });
      return { status: 200, body: encodeMessage(method.response, payload) };
    }
    const target = `/v1/${path.split('/').map(encodeURIComponent).join('/')}`;
    const headers = new Map([
      ['x-vault-token', [token]],
      ['x-strongroom-needless-fields', ['list']],
      ['x-vault-namespace', [inNamespace]],
    ]);
    const response = await http.answer(
      { method: step, target, headers, body },
      remoteAddress,
      signal,
    );
    return {
      status: response.status,
      headers: response.headers ?? {},
      body: response.body ?? new Uint8Array(),
    };
  };
}
