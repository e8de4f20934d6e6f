import { expect, it } from 'vitest';
import { type McpTool, serveMcp } from '../../../src/cli/mcp/mcp-server.ts';

const tools: readonly McpTool[] = [
  {
    name: 'echo',
    title: 'Echo',
    description: 'Returns its input.',
    inputSchema: { type: 'object' },
    call: async ({ words }) => [String(words)],
  },
  {
    name: 'wait',
    title: 'Wait',
    description: 'Never returns by itself.',
    inputSchema: { type: 'object' },
    call: (_, signal) =>
      new Promise((_resolve, reject) => {
        signal.addEventListener('abort', () => reject(new Error('cancelled')));
      }),
  },
];

/** Sends lines, cut at odd places, and returns what the server answers. */
async function answersTo(...lines: readonly (object | string)[]) {
  const sent: Record<string, unknown>[] = [];
  const text = lines
    .map((line) => `${typeof line === 'string' ? line : JSON.stringify(line)}\r\n`)
    .join('');
  const bytes = Buffer.from(text);
  async function* input() {
    for (let at = 0; at < bytes.length; at += 7) yield bytes.subarray(at, at + 7);
  }
  const send = (line: string) => void sent.push(JSON.parse(line));
  await serveMcp(input(), { version: '1.0', instructions: 'Use echo.', tools, send, graceMs: 20 });
  return sent;
}

const call = (id: number, name: string, input: object = {}) => ({
  jsonrpc: '2.0',
  id,
  method: 'tools/call',
  params: { name, arguments: input },
});

it('agrees on a revision that the client supports, or offers its own', async () => {
  const initialize = (protocolVersion: string) => ({
    jsonrpc: '2.0',
    id: 1,
    method: 'initialize',
    params: { protocolVersion },
  });
  const [answer] = await answersTo(initialize('2025-06-18'));
  expect(answer).toMatchObject({
    id: 1,
    result: { protocolVersion: '2025-06-18', capabilities: { tools: {} } },
  });
  const [other] = await answersTo(initialize('1999-01-01'));
  expect(other).toMatchObject({ result: { protocolVersion: '2025-11-25' } });
});

it('lists its tools without their code, and calls them', async () => {
  const [list, echoed] = await answersTo(
    { jsonrpc: '2.0', id: 'a', method: 'tools/list' },
    { jsonrpc: '2.0', method: 'notifications/initialized' },
    call(2, 'echo', { words: 'Grüße' }),
  );
  expect(list).toMatchObject({ id: 'a', result: { tools: [{ name: 'echo' }, { name: 'wait' }] } });
  expect(echoed).toEqual({
    jsonrpc: '2.0',
    id: 2,
    result: { content: [{ type: 'text', text: 'Grüße' }], isError: false },
  });
});

it('answers an invalid message with a protocol error, and continues', async () => {
  const answers = await answersTo(
    '{"jsonrpc"',
    '[]',
    { jsonrpc: '2.0', id: 1, method: 'no/such' },
    call(2, 'nothing'),
    { jsonrpc: '2.0', id: 3, method: 'ping' },
  );
  expect(answers.map(({ error }) => (error as { code: number } | undefined)?.code)).toEqual([
    -32700,
    -32600,
    -32601,
    -32602,
    undefined,
  ]);
});

it('a cancelled call gets no answer, and does not keep the server running', async () => {
  const cancel = { jsonrpc: '2.0', method: 'notifications/cancelled', params: { requestId: 7 } };
  expect(await answersTo(call(7, 'wait'), cancel, call(8, 'echo', { words: 'on' }))).toMatchObject([
    { id: 8 },
  ]);
  expect(await answersTo(call(9, 'wait'))).toEqual([]);
});
