// Part of `npm run deps`: fails when code outside a platform's directories decides by the name of that platform.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * By the name of a platform's directories: the type of its places, the form of its images, its resource types. Union types,
 * and attributes that a plan sets, decide nothing.
 */
const NAMES = {
  aws: /(?<![^|]\| |\b(?:set|unknown)\()'(ec2|ami|aws_\w*)'|(?:===|!==|case) 'aws'/,
  azure: /(?:===|!==|case) 'azure'/,
  google: /(?:===|!==|case) 'google'/,
  hosts: /(?:===|!==|case) 'hosts'/,
};
/** Schemas list all names, and reviews judge the resources of every provider. */
const FREE = /^(schema|protocol|review)\//;

const root = process.argv[2] ?? 'src';
for (const file of readdirSync(root, { recursive: true }).filter((name) => name.endsWith('.ts') && !FREE.test(name))) {
  const lines = readFileSync(join(root, file), 'utf8').split('\n');
  for (const [platform, name] of Object.entries(NAMES)) {
    if (file.split('/').includes(platform)) continue;
    for (const [index, line] of lines.entries()) {
      if (!name.test(line)) continue;
      process.stderr.write(
        `${join(root, file)}:${index + 1} names ${platform}: use src/platforms/platform.ts instead\n`,
      );
      process.exitCode = 1;
    }
  }
}
