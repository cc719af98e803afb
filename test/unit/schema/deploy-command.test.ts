import { execa } from 'execa';
import { describe, expect, it } from 'vitest';
import { deployCommand, destroyCommand, rehearseCommand } from '../../../src/schema/index.js';

describe('the command that people are told to run', () => {
  it('names the environment', () => {
    expect(deployCommand('prod')).toBe('npx quorate deploy prod');
    expect(destroyCommand('prod')).toBe('npx quorate destroy prod');
  });

  it('names the stack if the environment is a rehearsal, because cdktf knows only the stack', () => {
    expect(deployCommand('prod-rehearsal')).toBe('npx quorate deploy prod --local');
    expect(destroyCommand('prod-rehearsal')).toBe('npx quorate destroy prod --local');
  });

  it('for a rehearsal is the same, whether the stack or its rehearsal asks for it', () => {
    expect(rehearseCommand('prod')).toBe('npx quorate deploy prod --local');
    expect(rehearseCommand('prod-rehearsal')).toBe('npx quorate deploy prod --local');
  });

  it('is not written by hand in code that may also run for a rehearsal', async () => {
    const written = 'cdktf (deploy|destroy) \\$\\{';
    const { stdout } = await execa(
      'grep',
      ['-rlE', written, 'src/cluster', 'src/environment', 'src/operations', 'src/sandbox'],
      {
        reject: false,
      },
    );
    expect(stdout).toBe('');
  });
});
