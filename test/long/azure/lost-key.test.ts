import { lostKeyOn } from '../../support/clouds/lost-key.js';
import { CLOUDS } from '../../support/clouds/stacks.js';

CLOUDS.filter(({ name }) => name === 'azure').forEach(lostKeyOn);
