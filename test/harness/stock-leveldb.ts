/** The start of a module that opens its first argument as `db`, with the unpatched library of the npm package. */
export const STOCK_LEVELDB: string = `
  process.env.PREBUILDS_ONLY = '1';
  const { Level } = await import('level');
  const db = new Level(process.argv[1]);
  await db.open();`;
