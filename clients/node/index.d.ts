/** With a unit, as in '500ms', '30s' or '1h'. */
export type Duration = string;

export interface Logger {
  warn(message: string): void;
}

export interface Options {
  /** Default: RING_DAEMON_URL, or the daemon of this host. */
  url?: string;
  /** Default: that in RING_DAEMON_TOKEN_FILE, or the one that `ring-daemon init` has written. */
  token?: string;
  /** A PEM file with the certificates to trust. Default: RING_DAEMON_CA_FILE. */
  caFile?: string;
  /** Ends the call, as SIGTERM, SIGINT and shutdown() do. */
  signal?: AbortSignal;
  /** Default: console. */
  logger?: Logger;
}

export interface Run {
  /** Higher with each run, term or grant. Give it to your storage, so that it can refuse an earlier one. */
  readonly epoch: number;
  /** Fires when the task should stop. */
  readonly signal: AbortSignal;
}

export interface Term extends Run {
  /** Reads the clock, so unlike the signal it is right at once after a blocked event loop. */
  held(): boolean;
  /** Waits that long, or until the term ends. Resolves to held(). */
  wait(milliseconds?: number): Promise<boolean>;
}

export interface Item extends Term {
  readonly name: string;
  /** It may contain secrets. */
  readonly data?: string;
}

export interface LeadOptions extends Options {
  /** Default: HOSTNAME-PID. */
  id?: string;
  port?: number;
  address?: string;
  /** From 5s to 10m. Default: 15s. */
  lease?: Duration;
  /** How long a task may go on after its lease. Default: 2s. */
  stopTime?: Duration;
  /** Others take over as soon as this process has died. The work must then not run in a child process. Default: false. */
  quickFailover?: boolean;
  /** After a refusal, such as for a missing pool, logs it and asks again every second. */
  keepTrying?: boolean;
}

export type ItemList = readonly (string | { name: string; data?: string })[];

export interface WorkOptions extends LeadOptions {
  /** The most items that this worker takes. */
  max?: number;
  /** Creates the pool unless it exists. */
  items?: ItemList;
}

/** Resolves when the candidate or worker has left. Rejects if the daemon refuses it, or if a task doesn't stop. */
export interface Participation extends Promise<void> {
  /** Why it can't reach the daemon, is refused, or is kept from leading. Undefined if all is well. */
  readonly problem?: string;
}

export interface JobOptions extends Options {
  /** With it, the daemon tells a changed schedule from another application that uses the same job. */
  application?: string;
  /** How long to ask while no daemon or leader answers. Default: RING_DAEMON_WAIT, or 1m. */
  timeout?: Duration;
}

/** A schedule is the context that node-cron gives a task, or a CronJob of cron or @nestjs/schedule. */
export type Turn = { every: Duration; due?: Date; next?: Date } | { schedule: object; every?: Duration };

export interface RegisterOptions extends Options {
  /** Decides which keys the process gets. Default: HOSTNAME-PORT, or the first free HOSTNAME-N. */
  id?: string;
  port?: number;
  address?: string;
  zone?: string;
  /** Its share of the keys, from 1 to 32. */
  weight?: number;
  labels?: Record<string, string>;
  /** How long it keeps its keys without a renewal. Default: 10s. */
  ttl?: Duration;
  /** Processes with the same ID are one instance. Default: true in a worker of node:cluster or pm2 that gives a port or ID. */
  shared?: boolean;
}

export interface Instance {
  readonly id: string;
  readonly address: string;
}

export interface Registration {
  readonly id: string;
  /** Why it has ended or isn't renewed, or its ring may be out of date. Undefined if all is well. */
  readonly problem?: string;
  /** Needs no request. Throws if no instance serves. Once this process has left, it names the next owner. */
  owner(key: string): Instance;
  /** False once the daemon's confirmation has run out. Each side of a partition takes all keys, so this isn't a lock. */
  isMine(key: string): boolean;
  leave(): Promise<void>;
}

export interface FollowedRing {
  /** Why the ring may be out of date. Undefined if all is well. */
  readonly problem?: string;
  /** Needs no request. Throws if no instance serves. After a stop it answers from the last view. */
  owner(key: string): Instance;
  close(): Promise<void>;
}

/** Stands for election, and calls the task in each term. The term ends when the task does. */
export function lead(name: string, task: (term: Term) => Promise<unknown>, options?: LeadOptions): Participation;

/** Calls the task for each item that this worker gets. The item is released when the task ends. */
export function work(pool: string, task: (item: Item) => Promise<unknown>, options?: WorkOptions): Participation;

/** Resolves to whether this process has run the task. Rejects with the task's error, or if nobody decides. */
export function once(job: string, task: (run: Run) => unknown, options: JobOptions & Turn): Promise<boolean>;

/** For node-cron's setRunCoordinator. */
export function coordinator(
  cron: { getTasks(): Map<string, object> },
  options?: Omit<JobOptions, 'signal'>,
): { shouldRun(key: string): Promise<boolean>; onComplete(key: string): void };

/** Call it when the server is ready. Resolves once the ring shows the instance as ACTIVE. */
export function register(ring: string, options?: RegisterOptions): Promise<Registration>;

/** Looks up keys without joining the ring. Resolves once the daemon has sent the ring, or has said that there is none yet. */
export function follow(ring: string, options?: Options): Promise<FollowedRing>;

/** Stops all calls of this process, and waits for their tasks. So a task must not await it. */
export function shutdown(): Promise<void>;

/** Replaces once() in tests. A turn lasts five sixths of the period, by due times or by a clock that the test advances. */
export class FakeJobs {
  constructor(options?: { logger?: Logger });
  readonly once: typeof once;
  /** Those that have begun. `error` is set if one has failed. */
  readonly runs: readonly { job: string; epoch: number; error?: unknown }[];
  advance(duration: Duration): void;
}

/** Replaces work() in tests. Its one worker gets all items. */
export class FakePool {
  constructor(items?: ItemList, options?: { logger?: Logger });
  /** Unlike the real one, it rejects with the first error of a task, and starts no task again. */
  readonly work: typeof work;
  add(name: string, data?: string): void;
  /** Resolves when the item's task has ended. */
  remove(name: string): Promise<void>;
}

/** Replaces lead() in tests. Its one candidate leads at once. */
export class FakeElection {
  constructor(options?: { logger?: Logger });
  /** Unlike the real one, it rejects with the first error of a task. */
  readonly lead: typeof lead;
  /** Ends the term, and resolves when the task has ended. */
  depose(): Promise<void>;
  /** Begins the next term, after depose(). */
  elect(): void;
}

/** Replaces register() and follow() in tests. It places keys exactly as daemons do. */
export class FakeRing {
  constructor(name: string, options?: { logger?: Logger });
  readonly register: typeof register;
  readonly follow: typeof follow;
  /** Adds the instance of another process. */
  add(id: string, options?: Pick<RegisterOptions, 'port' | 'address' | 'weight'>): void;
  /** Its keys move, as after a crash. */
  remove(id: string): void;
}
