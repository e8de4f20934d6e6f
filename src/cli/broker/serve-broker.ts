import { readFileSync } from 'node:fs';
import { openBroker } from '../../delivery/broker/index.ts';
import { agentLog } from '../../delivery/index.ts';
import { savedLines } from '../../lib/index.ts';
import type { Cli } from '../cli.ts';
import { usageError } from '../errors/usage.ts';
import { ownLogin } from '../program-run/program-login.ts';
import { loginOf } from '../program-run/program-plan.ts';
import { ProgramSession } from '../program-run/program-session.ts';
import { resolveTarget } from '../requests/target.ts';
import { ProgramAccesses } from './program-accesses.ts';
import { sharedAuthority } from './shared-authority.ts';

/** Runs a broker for many programs, each with its own token, until it is stopped. */
export async function serveBroker({ io, options }: Cli): Promise<void> {
  const log = agentLog({ level: 'info', isJson: false, file: undefined }, (line) => io.err(line));
  const target = resolveTarget(io, options);
  const login = options.list('login');
  const logIn = ownLogin(io, target, login.length > 0 ? loginOf(login) : undefined, true);
  await using session = await ProgramSession.open(io, target, logIn);
  await using programs = new ProgramAccesses(session, log);
  const authority = options.text('authority');
  const broker = await openBroker({
    accessFor: (header) => programs.find(header),
    otherHosts: options.flag('allow-others') ? 'pass' : options.list('allow-host'),
    ...(authority === undefined ? {} : { authority: await sharedAuthority(session, authority) }),
    log,
  });
  try {
    const { address } = await broker.listen(options.text('listen') ?? '', tlsOf({ options }));
    log.info({ address }, 'The broker is ready');
    session.stayLoggedIn((error) => log.warn({ reason: String(error) }, 'Cannot log in'));
    await new Promise<void>((resolve) => {
      if (io.signal.aborted) resolve();
      io.signal.addEventListener('abort', () => resolve(), { once: true });
    });
  } finally {
    await broker.close();
  }
}

function tlsOf({ options }: Pick<Cli, 'options'>) {
  const [certificate, key] = [options.text('tls-cert'), options.text('tls-key')];
  if (certificate === undefined && key === undefined) return undefined;
  if (certificate === undefined || key === undefined)
    throw usageError('--tls-cert and --tls-key must be used together');
  return { cert: savedLines(readFileSync(certificate)), key: savedLines(readFileSync(key)) };
}
