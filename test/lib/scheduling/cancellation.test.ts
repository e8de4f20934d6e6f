import { expect, test, vi } from 'vitest';
import { asAbortSignal, CancelSource, LinkedCancel, withTimeout } from '../../../src/lib/index.ts';

test('a cancellation notifies each listener once, with the first reason', () => {
  const source = new CancelSource();
  const heard: string[] = [];
  source.addEventListener('abort', () => heard.push('a'));
  const removed = () => heard.push('removed');
  source.addEventListener('abort', removed);
  source.addEventListener('abort', () => heard.push('b'));
  source.removeEventListener('abort', removed);
  source.abort('first');
  source.abort('second');
  expect(heard).toEqual(['a', 'b']);
  expect(source.aborted).toBe(true);
  expect(source.reason).toBe('first');
  expect(() => source.throwIfAborted()).toThrow('first');
});

test('a listener that removes another during the notification does not affect the rest', () => {
  const source = new CancelSource();
  const heard: string[] = [];
  const second = () => heard.push('second');
  source.addEventListener('abort', () => source.removeEventListener('abort', second));
  source.addEventListener('abort', second);
  source.addEventListener('abort', () => heard.push('third'));
  source.abort('over');
  expect(heard).toContain('third');
});

test('a linked cancellation fires with its parent, and detaches when it is disposed', () => {
  const parent = new CancelSource();
  const child = new LinkedCancel(parent);
  const other = new LinkedCancel(parent);
  other[Symbol.dispose]();
  parent.abort('gone');
  expect(child.reason).toBe('gone');
  expect(other.aborted).toBe(false);
  expect(new LinkedCancel(parent).reason).toBe('gone');
});

test('a linked cancellation does not cancel its parent', () => {
  const parent = new AbortController();
  using child = new LinkedCancel(parent.signal);
  child.abort('mine');
  expect(parent.signal.aborted).toBe(false);
});

test('a time limit fires when its time is over, and not once it is disposed', () => {
  vi.useFakeTimers();
  try {
    const limit = withTimeout(new CancelSource(), 50);
    const stored = withTimeout(new CancelSource(), 50);
    stored[Symbol.dispose]();
    vi.advanceTimersByTime(49);
    expect(limit.aborted).toBe(false);
    vi.advanceTimersByTime(1);
    expect(limit.aborted).toBe(true);
    expect(limit.reason).toMatchObject({ name: 'TimeoutError' });
    expect(stored.aborted).toBe(false);
  } finally {
    vi.useRealTimers();
  }
});

test('an AbortSignal that is derived from a cancellation fires with it, before or after', () => {
  const source = new CancelSource();
  const before = asAbortSignal(source);
  source.abort(new Error('over'));
  expect(before.reason).toMatchObject({ message: 'over' });
  expect(asAbortSignal(source).aborted).toBe(true);
  const { signal } = new AbortController();
  expect(asAbortSignal(signal)).toBe(signal);
});
