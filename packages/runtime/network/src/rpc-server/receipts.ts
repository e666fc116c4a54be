import type { Socket } from 'node:net';
import type { Call } from '../grpc/listener.ts';
import type { Intake } from '../memory/intake.ts';
import { ArrivalMeter, RECEIPTS_HEADER, SAMPLE_MS } from '../rpc/progress.ts';

const RECEIPT = Buffer.alloc(0);

/**
 * Tells a client that its request is arriving or waits for memory, if it has asked for that. Its pings wait behind the
 * request, and it moves its lease renewals to another connection.
 *
 * @returns The function to call for each frame.
 */
export function sendReceipts(call: Call, socket: Socket, intake: Intake): () => void {
  if (call.metadata.get(RECEIPTS_HEADER).length === 0) return () => {};
  const meter = new ArrivalMeter(socket);
  let { waits } = intake;
  const timer = setInterval(() => {
    const isArriving = meter.sample() || intake.isWaiting || intake.waits > waits;
    waits = intake.waits;
    if (isArriving && call.writable && call.writableLength === 0) call.write(RECEIPT);
  }, SAMPLE_MS).unref();
  call.once('close', () => clearInterval(timer));
  return () => meter.noteFrame();
}
