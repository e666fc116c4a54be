/** @file A preload for a server that its test may kill. By itself, Node writes its compile cache only when it exits. */
import { flushCompileCache } from 'node:module';
import { isMainThread } from 'node:worker_threads';

if (isMainThread) setInterval(flushCompileCache, 1000).unref();
