/** The warning for a managed account that refuses the vault's login. It is only advice, because many accounts do. */
export const UNTESTED_PASSWORD =
  "The server refused the vault's test login with this role's password. Unless the account may not log in from the vault's nodes, the password does not work";
