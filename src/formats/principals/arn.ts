/** The parts of an Amazon Resource Name. */
export interface Arn {
  readonly partition: string;
  readonly service: string;
  /** "" for a global service, such as IAM. */
  readonly region: string;
  /** Twelve digits, or "aws" for what AWS itself manages. */
  readonly account: string;
  /** The rest, such as "role/team/web". It may contain colons. */
  readonly resource: string;
}

/** A role or user of IAM. */
export interface Principal {
  readonly partition: string;
  readonly account: string;
  readonly kind: 'role' | 'user';
  readonly name: string;
}

const ARN = /^arn:(aws(?:-[a-z]+)*):([a-z\d-]+):([a-z\d-]*):(\d{12}|aws):(.+)$/;
const ENTITY = /^(role|user)\/(?:[\w+=,.@-]+\/)*([\w+=,.@-]{1,64})$/;
const SESSION = /^assumed-role\/([\w+=,.@-]{1,64})\/[\w+=,.@-]{1,64}$/;

/** Parses the ARN of something that belongs to an account; undefined for any other text. */
export function readArn(text: string): Arn | undefined {
  const [, partition = '', service = '', region = '', account = '', resource] =
    ARN.exec(text) ?? [];
  return resource === undefined ? undefined : { partition, service, region, account, resource };
}

export function arnText({ partition, service, region, account, resource }: Arn): string {
  return `arn:${partition}:${service}:${region}:${account}:${resource}`;
}

/** The role or user that an ARN names. Undefined for all other ARNs. */
export function principalOf(text: string): Principal | undefined {
  const arn = inAccount(text, 'iam');
  const [, kind, name = ''] = ENTITY.exec(arn?.resource ?? '') ?? [];
  if (arn === undefined || (kind !== 'role' && kind !== 'user')) return undefined;
  return { partition: arn.partition, account: arn.account, kind, name };
}

/** The role whose session an ARN names. Undefined for all other ARNs. */
export function roleOfSession(text: string): Principal | undefined {
  const arn = inAccount(text, 'sts');
  const [, name] = SESSION.exec(arn?.resource ?? '') ?? [];
  if (arn === undefined || name === undefined) return undefined;
  return { partition: arn.partition, account: arn.account, kind: 'role', name };
}

/** Returns an ARN without its path. Role names are unique in an account, whatever their paths are. */
export function pathless({ partition, account, kind, name }: Principal): string {
  return arnText({ partition, service: 'iam', region: '', account, resource: `${kind}/${name}` });
}

/** Parses the ARN of something that a customer's account has in a global service. */
export function inAccount(text: string, service: 'iam' | 'sts'): Arn | undefined {
  const arn = readArn(text);
  return arn?.service === service && arn.region === '' && arn.account !== 'aws' ? arn : undefined;
}
