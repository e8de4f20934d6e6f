import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { AgentGround, newText, startAgent, textOf, until } from './agent-ground.ts';

let ground: AgentGround;
beforeAll(async () => {
  ground = await AgentGround.start();
});
afterAll(() => ground[Symbol.asyncDispose]());

const variable = (name: string, secret: string) => `env_template "${name}" {
  contents = "{{ with secret \\"secret/${secret}\\" }}{{ .Data.data.value }}{{ end }}"
}\n`;
/** Removes the sink, so that only the program has the token. */
const alone = (login: string) => login.replace(/sink "file" \{.*\}\s*\}/, '}');

describe('a program that an agent supplies', () => {
  it('starts with all its secrets, and ends the agent with its own status', async () => {
    await ground.put('own/a', { value: 'one' });
    await ground.put('own/b', { value: 'two words' });
    const { folder, login } = await ground.role();
    const line = `echo "$A $B" > ${folder}/seen; exit 7`;
    const text = `${alone(login)}${variable('A', 'own/a')}${variable('B', 'own/b')}
      exec { command = ["sh", "-c", ${JSON.stringify(line)}] }`;
    expect(await startAgent(folder, text).ended).toBe(7);
    expect(textOf(join(folder, 'seen'))).toBe('one two words\n');
  });

  it('does not revoke a token that somebody else provided', async () => {
    const { folder, login } = await ground.role();
    const token = await ground.vault.vault.tokenWith('path "a" { capabilities = ["read"] }');
    writeFileSync(join(folder, 'given'), token);
    const method = `method "token_file" { config { token_file_path = "${folder}/given" } }`;
    const vault = /vault \{.*\}/.exec(login)?.[0];
    const text = `${vault}\nauto_auth { ${method} }
      env_template "A" { contents = "1" }
      exec { command = ["sh", "-c", "exit 3"] }`;
    expect(await startAgent(folder, text).ended).toBe(3);
    const { status } = await ground.vault.ask('GET auth/token/lookup-self', undefined, { token });
    expect(status).toBe(200);
  });

  it('is started again once for changes that come together, and not when nothing has changed', async () => {
    await ground.put('live', { value: '1' });
    const { folder, login } = await ground.role();
    const line = `echo "$A" >> ${folder}/seen; exec sleep 100`;
    const text = `${alone(login)}${variable('A', 'live')}
      template_config { static_secret_render_interval = "1s" }
      exec { command = ["sh", "-c", ${JSON.stringify(line)}] }`;
    const agent = startAgent(folder, text);
    expect(await newText(join(folder, 'seen'))).toBe('1\n');
    await ground.put('live', { value: '1', other: 'x' });
    await ground.put('live', { value: '2' });
    await ground.put('live', { value: '3' });
    await until(() => textOf(join(folder, 'seen')).endsWith('3\n'));
    expect(textOf(join(folder, 'seen'))).toBe('1\n3\n');
    expect(await agent.stop()).toBe(143);
  });
});
