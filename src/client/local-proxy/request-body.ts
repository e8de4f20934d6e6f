import type { IncomingMessage } from 'node:http';
import { readBody, StrongroomError } from '../../lib/index.ts';

/** @throws StrongroomError `request.too-large` */
export async function bodyOf(request: IncomingMessage, bytesMax: number): Promise<Buffer> {
  // Many clients only read a response after they have sent everything.
  const body = await readBody(request, bytesMax, { drainsRest: true });
  if (body !== undefined) return body;
  throw new StrongroomError(
    'request.too-large',
    `The request exceeds the limit of ${bytesMax} bytes`,
  );
}
