export function identityOf(folder: string): string;
export function sourceDateOf(folder: string): string;
export function commitOf(folder: string): string;
