/** The warning for a managed account that refuses the vault's login. It is only advice, because many accounts do. */
export const UNTESTED_PASSWORD =
  "The server refused the vault's test login with this role's password. Unless the account may not log in from the vault's nodes, the password does not work";

/** Begins the warning for driver options in an address. It is only advice, because the connection works without them. */
export const IGNORED_PARAMETERS = 'These parameters of connection_url have no effect';

/** The warning for an AppRole role that wants local secret ids. It is only advice, because the role works. */
export const REPLICATED_SECRET_IDS =
  'local_secret_ids has no effect: secret ids are replicated, and work in every region of the cluster';
