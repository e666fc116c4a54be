import type { Socket } from 'node:net';
import type { Call } from '../grpc/listener.ts';
import type { Intake } from '../memory/intake.ts';
import { ArrivalMeter, RECEIPTS_HEADER, SAMPLE_MS } from '../rpc/progress.ts';

const RECEIPT = Buffer.alloc(0);

/**
 * Sends empty frames while a client's request is arriving or waiting for memory, if the client has asked for such
 * receipts. The client's pings wait behind the request, so receipts show that the node is alive. They also make the
 * client move its lease renewals to another connection.
 *
 * @returns The function to call for each complete frame.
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
