import { invalidRequest } from '../../lib/index.ts';
import { decodeStrictly, encodeMessage, methods, WireFormatError } from '../../lib/wire/index.ts';
import { asFailure } from '../calls/as-failure.ts';
import type { CallRunner } from '../calls/call-runner.ts';
import { CallScope } from '../calls/call-scope.ts';
import { restoreResult, type SnapshotControls } from '../calls/snapshot-controls.ts';
import { sendStream } from './send-stream.ts';
import type { StreamingCall } from './streaming-call.ts';

const save = methods['cluster.saveSnapshot'];
const restore = methods['cluster.restoreSnapshot'];

export function saveSnapshotHandler(
  runner: CallRunner,
  controls: SnapshotControls,
  scopes: Set<CallScope>,
): (call: StreamingCall) => void {
  return (call) =>
    void sendStream(runner, scopes, save.operation, call, async function* chunks(request, caller) {
      runner.decode(save, request, caller);
      for await (const data of controls.save(caller)) yield encodeMessage(save.response, { data });
    });
}

export function restoreSnapshotHandler(
  runner: CallRunner,
  controls: SnapshotControls,
  scopes: Set<CallScope>,
): (call: StreamingCall) => void {
  const answer = async (call: StreamingCall): Promise<void> => {
    const { clock, log } = runner.parts;
    using scope = new CallScope(clock, undefined);
    call.onClose(() => scope.cancel());
    let close: (() => void) | undefined;
    try {
      close = runner.openStream(call.peer);
      scopes.add(scope);
      const caller = runner.callerOf(call.headers, call.peer, restore.operation);
      const messages = messagesOf(call.messages());
      const first = await messages.next();
      const { data, ...options } = first.value ?? decodeStrictly(restore.request, new Uint8Array());
      const sender = { ...caller, signal: scope.signal };
      const chunks = chunksOf(data, messages);
      call.send(
        encodeMessage(restore.response, await restoreResult(controls, sender, chunks, options)),
      );
      call.end();
    } catch (error) {
      const reason: unknown = scope.signal.aborted ? scope.signal.reason : error;
      call.fail(asFailure(reason, log, ''));
    } finally {
      scopes.delete(scope);
      close?.();
    }
  };
  return (call) => void answer(call);
}

async function* chunksOf(
  first: Uint8Array,
  rest: ReturnType<typeof messagesOf>,
): AsyncGenerator<Uint8Array> {
  if (first.length > 0) yield first;
  for await (const { data, dryRun, carryForward, noCarryForward, rehearsal, except } of rest) {
    if (dryRun || carryForward || noCarryForward || rehearsal || except.length > 0)
      throw invalidRequest('Only the first message of a restore may have options');
    yield data;
  }
}

/** Yields the uploaded messages one at a time, which slows the caller down if the disk is slower than the network. */
async function* messagesOf(messages: AsyncIterable<Buffer>) {
  for await (const message of messages) {
    try {
      yield decodeStrictly(restore.request, message);
    } catch (cause) {
      if (!(cause instanceof WireFormatError)) throw cause;
      throw invalidRequest(`A chunk of the snapshot cannot be read: ${cause.message}`, { cause });
    }
  }
}
