import type { BrokeredService, ServiceKind } from '../../../../src/formats/broker-rules/index.ts';
import { credential, service, TestAccess } from './access.ts';
import { startBroker, type TestBroker } from './start-broker.ts';

/** A broker with one database service, and the port at which programs find it. */
export interface BrokeredDatabase extends TestBroker {
  readonly access: TestAccess;
  readonly port: string;
}

/** @param address where the broker listens; default: any port. */
export async function startDatabase(
  kind: ServiceKind,
  database: Partial<BrokeredService> & { readonly port: number; readonly host?: string },
  login: { readonly username: string; readonly password: string },
  address = '127.0.0.1:0',
): Promise<BrokeredDatabase> {
  // The broker counts db.test as another machine, although it resolves to this one.
  const { port: serverPort, host = database.caCert ? 'db.test' : '127.0.0.1', ...more } = database;
  const secret = 'database/creds/app';
  const credentials = [credential({ insertion: 'login', secret })];
  const access = new TestAccess(
    [service('db', [`${host}:${serverPort}`], { kind, credentials, ...more })],
    { [secret]: login },
  );
  const broker = await startBroker(access);
  const { address: port } = await broker.broker.listenForDatabase(address, access, 'db');
  return { ...broker, access, port };
}
