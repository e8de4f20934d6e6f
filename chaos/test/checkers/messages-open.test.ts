import { describe, expect, test } from 'vitest';
import {
  type MessageInput,
  type MessageOutput,
  messagesOpen,
} from '../../checkers/messages-open.ts';
import { Scribe, verdict } from './evidence.ts';

class Story extends Scribe<MessageInput, MessageOutput> {
  made(message: string, version: number): this {
    return this.ok(1, 'read', { kind: 'encrypt', key: 'k', message }, { kind: 'made', version });
  }

  looked(message: string, output: MessageOutput): this {
    return this.ok(2, 'read', { kind: 'open', key: 'k', message }, output);
  }

  rotated(version: number): this {
    return this.ok(3, 'write', { kind: 'rotate', key: 'k' }, { kind: 'rotated', version });
  }
}

const judged = ({ entries }: Story) => verdict(messagesOpen, entries);
const right = { kind: 'told', isRight: true } as const;

describe("the checker of transit's ciphertexts and signatures", () => {
  test('accepts messages of every version, and rotations whose answer was lost', async () => {
    const story = new Story().made('a', 1).rotated(2).made('b', 2).looked('a', right);
    expect(await judged(story.looked('b', right))).toBe('ok');
    story.maybe(3, 'write', { kind: 'rotate', key: 'k' });
    expect(await judged(story.made('c', 3).rotated(4).made('d', 4))).toBe('ok');
  });

  test('rejects a message that decrypts differently, or is refused after a rotation', async () => {
    const story = () => new Story().made('a', 1).rotated(2);
    expect(await judged(story().looked('a', { kind: 'told', isRight: false }))).toBe(
      'tried: a was encrypted, and does not open (2)',
    );
    const refused = { kind: 'refused', code: 'transit.refused' } as const;
    expect(await judged(story().looked('a', refused))).toContain('(transit.refused) (2)');
  });

  test('rejects a rotation that was lost', async () => {
    const shown = new Story().made('a', 1).looked('a', right);
    expect(await judged(shown.rotated(2).made('b', 1))).toBe(
      'tried: k was rotated, and version 1 was used after that (2)',
    );
    expect(await judged(new Story().rotated(2).rotated(2))).toBe(
      'tried: two rotations of k made version 2 (2)',
    );
  });

  test('proves nothing if no message was checked again', async () => {
    expect(await judged(new Story().made('a', 1))).toBe('undecided');
  });
});
