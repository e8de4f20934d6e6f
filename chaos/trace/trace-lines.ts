import type { TraceEvent } from '../../src/raft/core/index.ts';

/** Formats a trace of one cluster for etcd's validator: one JSON object per line, in total order. */
export function traceLines(events: readonly TraceEvent[]): string {
  return events.map((event) => `${JSON.stringify({ tag: 'trace', event })}\n`).join('');
}

/** Parses a trace. Lines without the tag belong to other logs and are ignored, as in etcd's validator. */
export function parseTraceLines(text: string): readonly TraceEvent[] {
  const events: TraceEvent[] = [];
  for (const line of text.split('\n')) {
    if (line.trim() === '') continue;
    const parsed: unknown = JSON.parse(line);
    if (isTraceLine(parsed)) events.push(parsed.event);
  }
  return events;
}

function isTraceLine(value: unknown): value is { readonly event: TraceEvent } {
  return typeof value === 'object' && value !== null && 'tag' in value && value.tag === 'trace';
}
