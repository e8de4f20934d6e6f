import { write } from 'node:fs';
import { promisify } from 'node:util';
import { type Receiver, undelivered } from './receiver.ts';

const STDOUT = 1;
const NEWLINE = 0x0a;
/** Linux writes up to this size to a pipe atomically, so the lines of the node's log cannot end up within a record. */
const PIECE_BYTES_MAX = 4096;

const writeTo = promisify(write);

/** Prints records on standard output, one per line. @param descriptor an open file that replaces it in tests. */
export function stdoutReceiver(descriptor = STDOUT): Receiver {
  // After a failure, records are sent again, and must begin on a new line.
  let isWithinLine = false;
  return {
    confirms: true,
    isLost: false,
    async deliver(lines) {
      try {
        if (isWithinLine) await writeTo(descriptor, '\n');
        isWithinLine = false;
        for (let start = 0; start < lines.length; ) {
          const end = endOfPiece(lines, start);
          // Avoids `process.stdout`, which would block the event loop while nobody reads from a pipe.
          const { bytesWritten } = await writeTo(descriptor, lines, start, end - start);
          start += bytesWritten;
          isWithinLine = lines[start - 1] !== NEWLINE;
        }
      } catch (error) {
        throw undelivered('standard output accepts no more data', error);
      }
    },
    close: async () => 'arrived',
  };
}

/** As many whole lines as fit into one piece, and at least one. */
function endOfPiece(lines: Buffer, start: number): number {
  const last = lines.lastIndexOf(NEWLINE, start + PIECE_BYTES_MAX - 1);
  const end = last >= start ? last : lines.indexOf(NEWLINE, start);
  return end === -1 ? lines.length : end + 1;
}
