import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { blocksOf } from '../../support/manual/pages.js';
import { Reader } from '../../support/manual/reader.js';

describe('three people who have only the package', { timeout: 1_800_000 }, () => {
  let reader: Reader;
  let first: string;
  beforeAll(async () => {
    reader = new Reader();
    await reader.install();
    first = await reader.type('cat main.ts');
    for (const name of ['alice', 'bob', 'carol']) {
      await reader.type(`gpg --batch --passphrase '' --quick-generate-key ${name}@example.com future-default`);
    }
  });
  afterAll(async () => {
    await reader.type('gpgconf --kill gpg-agent');
    await reader.remove();
  });

  /** Types nothing but the commands in the first fix of `status`, until the cluster is healthy. */
  async function followStatus(): Promise<string[]> {
    const typed: string[] = [];
    for (let round = 0; round < 10; round += 1) {
      const said = await reader.type('npx quorate status team', /^team: /, { code: null });
      if (said.includes('team: healthy')) return typed;
      const [, cause = ''] = said.split(/\n(?=QRT-[A-Z-]+ )/);
      const commands = [...cause.matchAll(/`([^`]+)`/g)].map(([, line = '']) => line);
      const lines = commands.flatMap((line) =>
        line.includes('SHARE') ? [1, 3].map((holder) => line.replace('SHARE', `shares/share-${holder}-*`)) : line,
      );
      for (const line of lines) await reader.type(line, /./, { code: null });
      typed.push(...commands);
    }
    throw new Error(`not healthy after ${typed.join('\n')}`);
  }

  test('get a cluster whose shares they hold', () =>
    reader.page('guides/share-holders', async () => {
      for (let line = 0; line < 4; line += 1) await reader.next();
      reader.write('main.ts', blocksOf('guides/share-holders', 'ts').join(''));
      await reader.next(
        /shares go to alice.*Apply these changes.*waits for its share holders: alice.*bob.*carol.*keys export team/,
        { code: 1 },
      );
      await reader.type('npx quorate keys status team', /held by alice/);
      await reader.next(/share-3-\S+ for carol/);
      await reader.next(/1\/2 shares/, { code: 2 });
      await reader.next(/npx quorate deploy team/);
      await reader.next(/QRT-UNSEAL-NEEDED/, { code: 1 });
      await followStatus();
    }));

  test('lose two of three machines, and have their data back by what status says', async () => {
    await reader.type('eval "$(npx quorate env team)"; gpg -q --decrypt shares/share-1-* | npx quorate keys root team');
    await reader.type('export VAULT_TOKEN=$(gpg -q --decrypt shares/share-2-* | npx quorate keys root team)');
    await reader.type('vault secrets enable kv && vault kv put kv/hello answer=42');
    await reader.lose('team', 2, 'disk');
    await reader.type('npx quorate deploy team', /the quorum is lost: 1 of 3.*recover quorum team` first\.$/, {
      code: 4,
    });
    expect((await followStatus())[0]).toBe('npx quorate recover quorum team');
    await reader.type('npx quorate status team', /3 voters, quorum 2, tolerance 1/);
    await reader.type('vault kv get -field=answer kv/hello', /^42$/);
    await reader.type('npx quorate down team --force');
  });

  test('take the shares of a lab over, while prod is not filled in', async () => {
    reader.write('main.ts', first);
    reader.edit('stacks/lab.ts', 'nodes: 3', 'nodes: 1');
    await reader.type('npx quorate deploy lab');
    reader.edit('stacks/lab.ts', 'Seal }', 'Seal, Custody, shareHolders }');
    reader.edit(
      'stacks/lab.ts',
      'nodes: 1',
      "nodes: 1, custody: Custody.pgp({ recipients: shareHolders('stacks/holders'), threshold: 2 })",
    );
    await reader.type('npx quorate deploy lab', /quorate keys rekey lab.*Apply these changes/);
    const said = await reader.type('npx quorate keys rekey lab', /3 new shares/);
    await reader.type(`npx ${/`(quorate keys export[^`]+)`/.exec(said)?.[1]}`);
    await reader.type('gpg --decrypt new-shares/share-1-* | npx quorate keys verify lab', /1\/2 shares/);
    await reader.type('gpg --decrypt new-shares/share-2-* | npx quorate keys verify lab', /the new shares are in use/);
  });
});
