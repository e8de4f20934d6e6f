export const connectionField = { type: 'string', max: 128, about: 'The connection' } as const;
