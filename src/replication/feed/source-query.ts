import {
  type ChannelCredentials,
  type Server,
  type ServerDuplexStream,
  type ServiceError,
  status,
} from '@grpc/grpc-js';
import type { Clock } from '../../lib/index.ts';
import { internal } from '../../lib/wire/index.ts';
import { ConnectionCredentials } from '../../raft/index.ts';
import { duplex, openStream } from '../peer-channel.ts';

type Response = internal.internal.v1.GetSourceResponse.$Properties;

const getSource = duplex<object, Response>(
  '/strongroom.internal.v1.ReplicaService/GetSource',
  internal.internal.v1.GetSourceRequest,
  internal.internal.v1.GetSourceResponse,
);

const QUERY_MS_MAX = 5_000;

/** How a replica is fed: see `GetSourceResponse`. */
export interface Feeding {
  readonly source: number;
  readonly appliedIndex: number;
  readonly backlogIndex: number;
}

/** Lets other nodes find out how this replica is fed. */
export function serveSource(
  port: Pick<Server, 'addService'>,
  follower: { feeding(): Feeding },
): void {
  const respond = (call: ServerDuplexStream<object, Response>): void => {
    call.on('error', () => undefined);
    call.write(follower.feeding());
    call.end();
  };
  port.addService({ getSource }, { getSource: respond });
}

/** Whether the replica at `address` is known to need no feed from the node `self` any more. */
export async function followsAnother(
  self: number,
  address: string,
  credentials: ChannelCredentials,
  clock: Clock,
): Promise<boolean> {
  const feeding = await queryFeeding(address, credentials, clock);
  // A replica that has become a voter cannot say. But it is reachable, so it is not cut off.
  if (typeof feeding === 'string') return feeding === 'reachable';
  return feeding.source !== 0 && feeding.source !== self;
}

/** Voters lack the service, so they only show that they are `reachable`. */
export async function queryFeeding(
  address: string,
  credentials: ChannelCredentials,
  clock: Clock,
): Promise<Feeding | 'reachable' | 'silent'> {
  const connection = new ConnectionCredentials(credentials);
  const { client, stream } = openStream(address, connection, getSource);
  const timer = clock.after(QUERY_MS_MAX, () => stream.cancel());
  const feeding = await new Promise<Feeding | 'reachable' | 'silent'>((resolve) => {
    stream.on('data', ({ source, appliedIndex, backlogIndex }: Response) =>
      resolve({
        source: source ?? 0,
        appliedIndex: appliedIndex ?? 0,
        backlogIndex: backlogIndex ?? 0,
      }),
    );
    stream.on('error', ({ code }: ServiceError) =>
      resolve(code === status.UNIMPLEMENTED ? 'reachable' : 'silent'),
    );
    stream.end({});
    stream.on('end', () => resolve('silent'));
  });
  timer.cancel();
  client.close();
  connection.end();
  return feeding;
}
