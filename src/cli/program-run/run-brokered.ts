import { endAlike, hasTerminal, passSignals, statusOf } from '../../delivery/run/index.ts';
import { Sandbox } from '../../delivery/sandbox/index.ts';
import { type BrokeredService, parseHostPattern } from '../../formats/broker-rules/index.ts';
import { homePath } from '../../lib/index.ts';
import { OwnAccess } from '../broker/own-access.ts';
import type { Cli } from '../cli.ts';
import { usageError } from '../errors/usage.ts';
import { type BrokeredPlan, brokeredPlan } from './brokered-plan.ts';
import { notify } from './notify.ts';
import { NpmSettings } from './npm-settings.ts';
import { passedVariables } from './passed-variables.ts';
import { openOwnBroker } from './program-broker.ts';
import { ownLogin } from './program-login.ts';
import { ProgramSession } from './program-session.ts';
import { openSharedBroker } from './shared-broker.ts';
import { startFailure } from './start-failure.ts';

/** Runs a program that can use credentials but never see them. @returns its exit status. */
export async function runBrokered(cli: Cli, words: readonly string[]): Promise<number> {
  const { io, options } = cli;
  const plan = brokeredPlan(cli, words);
  if (options.flag('show-policy')) {
    await cli.call('broker.listUsable', {}, { services: [], more: false });
    return 0;
  }
  const variables = passedVariables(io.env, plan.variables, io.nowMs());
  using npm = new NpmSettings();
  using sandbox = Sandbox.open({
    folder: process.cwd(),
    home: io.homeDir ?? '/',
    path: io.env['PATH'] ?? '',
    readable: [...plan.readable.map((path) => homePath(path)), npm.folder],
    writable: plan.writable.map((path) => homePath(path)),
  });
  for (const port of plan.published) await sandbox.publish(port);
  const logIn = ownLogin(io, plan.target, plan.login, plan.isLoginExplicit);
  await using session = await ProgramSession.open(io, plan.target, logIn);
  await using access = new OwnAccess(session, { only: plan.only });
  const services = await access.services();
  requireServices(services, plan);

  const parts = { sandbox, services, notify: (text: string) => notify(io, text) };
  const token = () => session.token ?? '';
  await using broker = await (plan.sharedBroker === undefined
    ? openOwnBroker(parts, access, plan)
    : openSharedBroker(parts, { address: plan.sharedBroker, token }));
  for (const note of sandbox.notes) notify(io, note);
  notify(io, `${plan.command} can use ${services.map(({ name }) => name).join(', ')}`);
  if (plan.sharedBroker === undefined) for (const note of await access.notes()) notify(io, note);
  if (plan.passesToken) warnOfToken(cli, await access.readable());
  using program = sandbox.start({
    command: plan.command,
    args: plan.args,
    env: {
      ...npm.write(services),
      ...variables,
      ...broker.variables,
      ...(plan.passesToken ? { ...plan.connection, STRONGROOM_TOKEN: token() } : {}),
    },
    caCert: broker.caCert,
    servers: broker.servers,
    httpsHosts: httpsHosts(services, plan),
    sharesTerminal: hasTerminal(),
  });
  using _forwarding = passSignals(program);
  const failure = await startFailure(cli, program.started);
  if (failure !== undefined) return failure;
  session.stayLoggedIn(
    (error) =>
      notify(
        io,
        `Cannot log in again: ${error instanceof Error ? error.message : 'no reason given'}`,
      ),
    { isShared: plan.passesToken },
  );
  const ending = await program.ended;
  for (const note of sandbox.finish()) notify(io, note);
  endAlike(ending);
  return statusOf(ending);
}

/** The hosts that the program reaches at the usual port of HTTPS, as far as they are named one by one. */
function httpsHosts(
  services: readonly BrokeredService[],
  { otherHosts }: BrokeredPlan,
): readonly string[] {
  const ofServices = services.flatMap(({ kind, hosts }) => (kind === 'http' ? hosts : []));
  return [...ofServices, ...(typeof otherHosts === 'string' ? [] : otherHosts)]
    .flatMap((pattern) => parseHostPattern(pattern) ?? [])
    .filter(({ isSecure, port, labels }) => isSecure && port === 443 && labels === 'none')
    .map(({ host }) => host);
}

/** @throws StrongroomError if the program could use nothing, or lacks a service that was named. */
function requireServices(services: readonly BrokeredService[], { only = [] }: BrokeredPlan): void {
  const missing = only.filter((name) => !services.some((service) => service.name === name));
  if (missing.length > 0) {
    throw usageError(
      `Cannot use ${missing.join(', ')}: there is no such service, or your token may not use it`,
      { next: 'list those that you can use: "strongroom broker usable"' },
    );
  }
  if (services.length > 0) return;
  throw usageError(
    'Cannot start the program with a broker, because your token may not use any service',
    { next: 'create one: "strongroom broker add github secret/github#token"' },
  );
}

function warnOfToken({ io }: Cli, readable: readonly string[]): void {
  if (readable.length > 0)
    notify(
      io,
      `Warning: with your token, it can also read the credentials of ${readable.join(', ')}`,
    );
}
