import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import {
  HAS_VAULT_PROVIDER,
  offerVaultProvider,
  WITHOUT_VAULT_PROVIDER,
} from '../../support/configuration/provider.js';
import { blocksOf } from '../../support/manual/pages.js';
import { Reader } from '../../support/manual/reader.js';

const PAGE = 'guides/secrets-and-logins';

describe.runIf(HAS_VAULT_PROVIDER)(`"After the first cluster"${WITHOUT_VAULT_PROVIDER}`, () => {
  let reader: Reader;
  beforeAll(async () => {
    reader = new Reader();
    await reader.install();
    offerVaultProvider(reader.home);
    await reader.type(`export XDG_DATA_DIRS=${reader.home}`);
    await reader.type('npx quorate deploy lab');
  });
  afterAll(() => reader.remove());

  test('leads from an empty cluster to an application that reads its secret', () =>
    reader.page('guides/secrets-and-logins', async () => {
      const [statement, lines = '', database, provider, production] = blocksOf(PAGE, 'ts');
      expect(await reader.next(/Add to the program/)).toContain(lines);
      reader.edit('main.ts', 'app.synth();', `${lines}app.synth();`);
      await reader.next(/lab-config: 14 created/);

      await reader.next(/secret\/data\/app\/config/);
      reader.write('app.mjs', blocksOf(PAGE, 'js')[0] ?? '');
      await reader.next();
      await reader.next();
      await reader.next();
      await reader.next(/^The greeting is hello\.$/);

      await reader.type(`printf typed | ${reader.take()}`, /secret\/data\/setup\/database/);
      await reader.type(`printf typed | ${reader.take()}`, /secret\/data\/setup\/oidc/);
      // The page's servers do not exist, so this is only planned. `long/plugins/configuration` deploys with real ones.
      reader.edit('main.ts', 'samples: true }', `samples: true, ${database}${provider} }`);
      reader.edit('main.ts', 'app.synth();', `import { S3Backend } from 'cdktf';\n${production}app.synth();`);
      await reader.type('npx tsc');
      const verdict =
        /CHANGES NEED APPROVAL \S+person: its tokens get the policy people \(and 2 other findings\) · 6 to create/;
      await reader.type('npx quorate exec lab -- npx quorate diff lab-config', verdict, { code: 3 });

      reader.edit(
        'main.ts',
        "new ConfigurationStack(app, 'lab-config'",
        "const config = new ConfigurationStack(app, 'lab-config'",
      );
      reader.edit('main.ts', 'app.synth();', `import { Application, Login } from 'quorate';\n${statement}app.synth();`);
      const sentence = /shop may now read shop\/\*, from AppRole/;
      await reader.type('npx tsc && npx quorate exec lab -- npx quorate diff lab-config', sentence, { code: 3 });

      await reader.type('npx quorate down lab --yes && find . -name "lab-config.tfstate*" | wc -l', /lab is gone.* 0$/);
    }));
});
