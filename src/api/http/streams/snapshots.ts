import { Readable } from 'node:stream';
import { invalidRequest } from '../../../lib/index.ts';
import type { messages } from '../../../lib/wire/index.ts';
import {
  type RestoreOptions,
  restoreResult,
  type SnapshotControls,
} from '../../calls/snapshot-controls.ts';
import type { StreamCaller } from '../../calls/stream-caller.ts';
import { envelopeResponse } from '../envelope.ts';
import type { DirectRoute, HttpCall } from '../http-call.ts';
import type { HttpResponse } from '../message.ts';

const PATH = 'sys/storage/raft/snapshot';

/** Snapshots of the whole state over HTTP. They may be larger than the memory, so they are streamed both ways. */
export function snapshotRoutes(controls: SnapshotControls): readonly DirectRoute[] {
  const streams = { isStream: true, isOfLeader: true };
  const upload = (suffix: string, fixed: Partial<RestoreOptions>): DirectRoute => ({
    ...streams,
    verb: 'write',
    template: PATH + suffix,
    respond: (call) => restore(call, controls, fixed),
  });
  return [
    // Not redirected, because Vault's Go client reads the body of the redirect as the snapshot.
    {
      isStream: true,
      verb: 'read',
      template: PATH,
      respond: (call) => saveSnapshot(call, controls),
    },
    upload('', { foreign: false, dryRun: false, except: [] }),
    upload('-force', { foreign: true, dryRun: false, except: [] }),
    // These are paths, because a server that doesn't know a parameter would ignore it, and restore without it.
    upload('-dry-run', { dryRun: true, except: [] }),
    upload('-carry-forward', { dryRun: false, carryForward: true, except: [] }),
    upload('-carry-forward-except', { carryForward: true }),
  ];
}

/** @param fixed the options that the path decides. */
async function restore(call: HttpCall, controls: SnapshotControls, fixed: Partial<RestoreOptions>) {
  const has = (name: string) => call.query.flag(name) ?? false;
  const carries = call.query.flag('carry_forward');
  const asked = {
    dryRun: has('dry_run'),
    carryForward: carries === true,
    noCarryForward: carries === false,
  };
  const flags = { foreign: fixed.foreign ?? has('force'), reviveTokens: has('revive_tokens') };
  const except = call.query.list('except') ?? [];
  const options = { ...asked, ...flags, shares: [], except, ...fixed };
  if (except.length > options.except.length)
    throw invalidRequest(`Nothing was restored: use ${PATH}-carry-forward-except`);
  if (asked.dryRun && !options.dryRun)
    throw invalidRequest(`Nothing was restored: use ${PATH}-dry-run`);
  const wantsReport = options.dryRun || options.carryForward || has('report');
  // With an unusual spelling of the path, the upload was not recognised as a stream, so its body is already in memory.
  const { body, pieces = Readable.from([body]) } = call.parts.request;
  const { report, warnings } = await restoreResult(controls, callerOf(call), pieces, options);
  const reply = wantsReport && report ? { data: reportJson(report), warnings } : undefined;
  return envelopeResponse(reply, 'write', call.parts.requestId);
}

function reportJson(report: messages.ClusterRestoreReport) {
  return {
    dry_run: report.isDryRun,
    groups: report.groups.map(({ isCarried, items, ...group }) => ({
      ...group,
      carried: isCarried,
      items: items.map((item) => ({ ...item })),
    })),
    replaced_state: report.replacedState,
    kept_for: report.keptForMs / 1000,
    why_not_kept: report.whyNotKept,
    states_to_carry: report.statesToCarry,
  };
}

const callerOf = ({ parts, signal }: HttpCall): StreamCaller => ({ ...parts.caller, signal });

/** Reads the first piece before the response begins, so that a caller without the right gets an error. */
export async function saveSnapshot(
  call: HttpCall,
  controls: SnapshotControls,
): Promise<HttpResponse> {
  const pieces = controls.save(callerOf(call), 'archive')[Symbol.asyncIterator]();
  const close = () => void pieces.return?.().catch(() => {});
  call.signal.addEventListener('abort', close, { once: true });
  const first = await pieces.next();
  const { log } = call.parts.runner.parts;
  async function* all(): AsyncGenerator<Uint8Array> {
    try {
      for (let at = first; at.done !== true; at = await pieces.next()) {
        call.signal.throwIfAborted();
        yield at.value;
      }
    } catch (error) {
      log.warn({ error: String(error) }, 'A snapshot download was interrupted');
      throw error;
    } finally {
      await pieces.return?.();
    }
  }
  const headers = {
    'content-type': 'application/gzip',
    'content-disposition': 'attachment; filename="strongroom.snap"',
    'cache-control': 'no-store',
  };
  return { status: 200, headers, pieces: all() };
}
