import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import { describe, expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { createProgram } from '../../src/cli/index.ts';
import { processIo } from '../../src/cli/process-io.ts';
import { parseNodeConfig } from '../../src/server/index.ts';
import { startMetricsServer } from '../../src/server/monitoring/metrics-server.ts';

const files = readdirSync('deploy', { recursive: true, encoding: 'utf8' })
  .map((name) => join('deploy', name))
  .filter((name) => /\.[a-z]+$/.test(name));
/** The charts have tests of their own. */
const isTemplate = (name: string) => name.includes('chart/templates/');
const text = (name: string) => readFileSync(name, 'utf8');
const ending = (...endings: string[]) =>
  files.filter((name) => endings.some((one) => name.endsWith(one)));
const documents = (name: string): unknown[] =>
  parseAllDocuments(text(name)).map((document) => {
    expect(document.errors.map(String), `${name}`).toEqual([]);
    return document.toJS() as unknown;
  });

describe('the deployment files', () => {
  it('have a page in each folder, and valid YAML', () => {
    for (const folder of ['ci', 'docker', 'grafana', 'kubernetes', 'prometheus', 'systemd']) {
      expect(existsSync(`deploy/${folder}/README.md`), `${folder}`).toBe(true);
    }
    expect(ending('.yaml').length).toBeGreaterThan(10);
    for (const name of ending('.yaml').filter((one) => !isTemplate(one)))
      expect(documents(name).length).toBeGreaterThan(0);
  });

  it('have node configurations that a node accepts', () => {
    for (const name of [...ending('systemd/node.yaml'), ...configsOfDocker()]) {
      expect(parseNodeConfig(text(name), name).dataDir).toBe('/var/lib/strongroom');
    }
  });

  it('have a container for each mounted configuration, under the name that is in it', () => {
    const [compose] = documents('deploy/docker/docker-compose.yaml') as {
      services: Record<string, { volumes: string[]; hostname?: string }>;
      volumes: Record<string, unknown>;
    }[];
    const mounted = Object.entries(compose?.services ?? {}).flatMap(([name, service]) =>
      service.volumes
        .filter((volume) => volume.startsWith('./'))
        .map((volume) => ({
          name,
          service,
          source: join('deploy/docker', volume.split(':')[0] ?? ''),
        })),
    );
    expect(new Set(mounted.map(({ source }) => source))).toEqual(new Set(configsOfDocker()));
    for (const { name, service, source } of mounted) {
      const config = parseNodeConfig(text(source), source);
      expect([config.name, service.hostname]).toEqual([name, name]);
      expect(config.api.advertise).toBe(`${name}:8200`);
    }
    for (const { volumes } of Object.values(compose?.services ?? {})) {
      for (const volume of volumes.filter((one) => !one.startsWith('./'))) {
        expect(Object.keys(compose?.volumes ?? {})).toContain(volume.split(':')[0]);
      }
    }
  });

  it('request only paths that the metrics port has', async () => {
    await using server = await startMetricsServer({
      listen: '127.0.0.1:0',
      text: () => Promise.resolve(''),
      contentType: 'text/plain',
      ready: () => true,
      refusal: () => 'it is sealed',
    });
    const all = files.map(text).join('\n');
    const paths = new Set(
      [...all.matchAll(/(?:httpGet: \{ path: |8202)(\/[a-z]+)/g)].map((found) => found[1]),
    );
    expect(paths).toEqual(new Set(['/livez', '/healthz']));
    for (const path of ['/livez', '/readyz']) {
      expect((await fetch(`http://${server.address}${path}`)).status, `${path}`).toBe(200);
    }
    expect((await fetch(`http://${server.address}/healthz`)).status).toBe(503);
  });

  it('call only commands and flags that the command line has', () => {
    const program = createProgram(processIo(new AbortController().signal), { status: 0 });
    let checked = 0;
    for (const name of ending('.md', '.service')) {
      for (const line of commandLines(text(name))) {
        checked++;
        expect(unknownIn(program, line), `${name}: strongroom ${line}`).toEqual([]);
      }
    }
    expect(checked).toBeGreaterThan(6);
  });

  it('confine the service, except for what Node needs', () => {
    const unit = text('deploy/systemd/strongroom.service');
    for (const line of ['NoNewPrivileges=yes', 'LimitCORE=1', 'ProtectSystem=strict']) {
      expect(unit.split('\n')).toContain(line);
    }
    expect(unit).not.toMatch(/^(?:MemoryDenyWriteExecute|ProcSubset|RestrictSUIDSGID)/m);
  });
});

function configsOfDocker(): string[] {
  return files.filter((name) => name.startsWith('deploy/docker/config/'));
}

/** The arguments of all calls of `strongroom`, without shell syntax. */
function commandLines(content: string): string[] {
  const calls = content.matchAll(
    /(?:^|[\s`"(])(?:strongroom|dist\/cli\/main\.js|\/opt\/strongroom\/dist\/cli\/main\.js) ((?:server|status|operator|audit|kv)\b[^`|>&\n)#]*)/gm,
  );
  return [...calls].map((found) => (found[1] ?? '').trim());
}

/** Unknown commands and flags. */
function unknownIn(program: Command, line: string): string[] {
  let command = program;
  const unknown: string[] = [];
  for (const word of line.split(/\s+/)) {
    const flag = /^-{1,2}[a-z][a-z-]*/.exec(word)?.[0];
    const child = command.commands.find((one) => one.name() === word);
    if (flag !== undefined) {
      const options = [...program.options, ...command.options];
      if (!options.some(({ long, short }) => long === flag || short === flag)) unknown.push(flag);
    } else if (child !== undefined) command = child;
    else if (command.commands.length > 0) unknown.push(word);
  }
  return unknown;
}
