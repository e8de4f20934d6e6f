/**
 * A load generator for unary gRPC calls on bare HTTP/2. It frames messages itself and only counts answers, so
 * it costs the machine much less than a gRPC client. It runs as a process of its own and prints one JSON
 * line. Each call has a key of its own, which tools can't do that always send the same body.
 *
 * Usage: echo '{"urls":…,"call":…,"inFlight":64,"seconds":5,…}' | node http2-load.ts
 */
import type { ClientHttp2Session, IncomingHttpHeaders } from 'node:http2';
import { type CallName, callBody, callPath } from './calls.ts';
import { type LoadPlan, openSession, runProgram, type Tally } from './measured-load.ts';

function callOnce(plan: LoadPlan, tally: Tally, session: ClientHttp2Session): Promise<void> {
  return new Promise((resolve) => {
    const startedAt = performance.now();
    const stream = session.request({
      ':method': 'POST',
      ':path': callPath(plan.call),
      'content-type': 'application/grpc',
      te: 'trailers',
      ...plan.headers,
    });
    let status = '';
    const noteStatus = (headers: IncomingHttpHeaders) => {
      const value = headers['grpc-status'];
      const message = headers['grpc-message'];
      if (typeof value === 'string')
        status = `${value} ${typeof message === 'string' ? message : ''}`;
    };
    stream.on('response', noteStatus);
    stream.on('trailers', noteStatus);
    stream.on('error', (error) => {
      status = error.message;
    });
    stream.on('close', () => {
      tally.note(performance.now() - startedAt, status.startsWith('0 ') ? undefined : status);
      resolve();
    });
    stream.resume();
    stream.end(callBody(plan.call, tally.nextKey(), plan.valueBytes));
  });
}

await runProgram<CallName, ClientHttp2Session>({
  connect: openSession,
  async generate(plan, tally, sessions) {
    const current = sessions.map((session) => Promise.resolve(session));
    const keepCalling = async (at: number) => {
      while (!tally.stopped) {
        const opened = current[at];
        const session = await opened;
        if (session?.closed === false && !session.destroyed) await callOnce(plan, tally, session);
        // A node closes some connections when it starts another process.
        else if (current[at] === opened)
          current[at] = openSession(plan.urls[at % plan.urls.length] ?? '');
      }
    };
    const lanes = Array.from({ length: plan.inFlight }, (_, i) => keepCalling(i % current.length));
    await Promise.all(lanes);
    for (const session of await Promise.all(current)) session.destroy();
  },
});
