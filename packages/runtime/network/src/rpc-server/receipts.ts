import type { Socket } from 'node:net';
import type { Call } from '../grpc/listener.ts';
import { ArrivalMeter, RECEIPTS_HEADER, SAMPLE_MS } from '../rpc/progress.ts';

const RECEIPT = Buffer.alloc(0);

/** Tells a client that its request is arriving, if it has asked for that. Its pings wait behind the request. */
export function sendReceipts(call: Call, socket: Socket): void {
  if (call.metadata.get(RECEIPTS_HEADER).length === 0) return;
  const meter = new ArrivalMeter(socket);
  const timer = setInterval(() => {
    const isArriving = meter.sample();
    if (isArriving && call.writable && call.writableLength === 0) call.write(RECEIPT);
  }, SAMPLE_MS).unref();
  call.on('data', () => meter.noteFrame());
  call.once('close', () => clearInterval(timer));
}
