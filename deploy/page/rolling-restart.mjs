// Restarts the demo's hosts one by one. It runs in the page's server, so that it outlives a reload, and every tab can follow it.
import { setTimeout as sleep } from 'node:timers/promises';

/** A page fetches the pool within 8 s. After two pauses, every page knows that the first host is back before the third goes down. */
const PAUSE_MS = 4000;

/**
 * @typedef {{ at: number, what: 'restarting' | 'back' | 'finished' | 'failed', node?: string, error?: string }} Step
 * @typedef {object} Hosts
 * @property {(node: string) => Promise<string | null>} restart resolves with null once the host is in the pool again, or with an error
 * @property {() => Promise<Record<string, string[]>>} readFaults
 */

export class RollingRestart {
  /** @type {Step[]} Those of the latest restart. */
  steps = [];
  /** The host whose turn it is; '' unless a restart is running. */
  current = '';
  #hosts;
  #pauseMs;

  /** @param {Hosts} hosts @param {number} pauseMs between two hosts */
  constructor(hosts, pauseMs = PAUSE_MS) {
    this.#hosts = hosts;
    this.#pauseMs = pauseMs;
  }

  /** @param {string[]} nodes @returns {Promise<void>} never rejects: an error becomes the last step. */
  async run(nodes) {
    this.steps = [];
    try {
      for (const node of nodes) {
        if (node !== nodes[0]) await sleep(this.#pauseMs);
        this.current = node;
        await this.#restart(node);
      }
      this.#note({ what: 'finished' });
    } catch (error) {
      this.#note({ what: 'failed', error: error.message });
    }
    this.current = '';
  }

  /** @param {string} node */
  async #restart(node) {
    // The other hosts must serve meanwhile. A terminal can cause a fault at any time.
    const faulty = Object.entries(await this.#hosts.readFaults()).find(([other, faults]) => other !== node && faults.length > 0);
    if (faulty) throw new Error(`${faulty[0]} has a fault, so ${node} was not restarted`);
    this.#note({ what: 'restarting', node });
    const error = await this.#hosts.restart(node);
    if (error !== null) throw new Error(error);
    this.#note({ what: 'back', node });
  }

  /** @param {Omit<Step, 'at'>} step */
  #note(step) {
    this.steps.push({ at: Date.now(), ...step });
  }
}
