import { lifeCycleOn } from '../../support/clouds/life-cycle.js';
import { CLOUDS } from '../../support/clouds/stacks.js';

CLOUDS.filter(({ name }) => name === 'azure').forEach(lifeCycleOn);
