/** Ends a command with a message and exit status 2, which `vault` uses if the server has no result. */
export class CommandFailure extends Error {}
