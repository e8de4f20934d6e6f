import { finished, type Readable } from 'node:stream';

/**
 * Reads a stream to its end.
 *
 * @param options.drainsRest a longer stream is received and dropped instead of destroyed, so that a server can still respond.
 * @returns undefined as soon as it exceeds `bytesMax`.
 * @throws Error if the stream fails, or closes before its end.
 */
export function readBody(
  body: Readable,
  bytesMax: number,
  { drainsRest = false } = {},
): Promise<Buffer | undefined> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let bytes = 0;
    finished(body, { writable: false }, (error) =>
      error ? reject(error) : resolve(Buffer.concat(chunks)),
    );
    body.on('data', (chunk: Buffer) => {
      bytes += chunk.length;
      if (bytes <= bytesMax) return void chunks.push(chunk);
      resolve(undefined);
      chunks.length = 0;
      if (!drainsRest) body.destroy();
    });
    body.resume();
  });
}

/** Reads a response's body. @throws Error as soon as it exceeds `bytesMax`. */
export async function responseBytes(body: Readable, bytesMax: number): Promise<Buffer> {
  const bytes = await readBody(body, bytesMax);
  if (bytes === undefined) throw new Error('the response is too large');
  return bytes;
}

/** `responseBytes` as UTF-8. */
export async function responseText(body: Readable, bytesMax: number): Promise<string> {
  return (await responseBytes(body, bytesMax)).toString('utf8');
}
