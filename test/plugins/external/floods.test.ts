import { describe, expect, it } from 'vitest';
import { FIELDS_MAX } from '../../../src/lib/wire/index.ts';
import { callbacks } from '../../../src/plugins/external/host/callbacks.ts';
import { framed, unframed, wire } from '../../../src/plugins/external/host/wire.ts';

describe('a plug-in', () => {
  it('cannot make the node decode a response with very many fields', () => {
    const groups = Array.from({ length: FIELDS_MAX }, () => ({}));
    const frame = framed(wire.Outcome, { response: { login: { groups } } });
    expect(() => unframed(wire.Outcome, frame)).toThrow(`more than ${FIELDS_MAX} fields`);
  });

  it('may send a long message with fields that the node does not know', () => {
    const value = 'x'.repeat(2 * FIELDS_MAX);
    const frame = framed(wire.Failure, { text: value, status: 400 });
    expect(unframed(wire.Integer, frame)).toEqual({ value: 0 });
  });

  it('has to wait if it lists a large folder again and again', async () => {
    let [nowMs, running, runningMax] = [0, 0, 0];
    const clock = {
      monotonicMs: () => nowMs,
      after(ms: number, run: () => void) {
        nowMs += ms;
        queueMicrotask(run);
        return { cancel() {} };
      },
    };
    const view = () => ({
      async list(_area: unknown, _folder: unknown, page: { isShown(name: string): boolean }) {
        runningMax = Math.max(runningMax, ++running);
        const all = await Promise.resolve(Array.from({ length: 50_000 }, () => ':name'));
        running--;
        return { names: all.filter((name) => page.isShown(name)), more: false };
      },
      [Symbol.dispose]() {},
    });
    const parts = [{ clock, storage: { view } }, { mount: { area: () => ({}) } }, {}];
    const list = callbacks(...(parts as unknown as Parameters<typeof callbacks>)).get(
      '/pb.Storage/List',
    );
    const request = framed(wire.Text, { value: 'absent' });
    await Promise.all(Array.from({ length: 10 }, async () => await list?.(request)));
    expect(runningMax).toBe(1);
    expect(nowMs).toBeGreaterThan(6000);
  });
});
