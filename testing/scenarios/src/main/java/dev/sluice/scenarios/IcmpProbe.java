package dev.sluice.scenarios;

import dev.sluice.linux.NetworkNamespace;
import dev.sluice.linux.process.ThreadScheduling;
import dev.sluice.linux.socket.RawIpSocket;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.net.Inet4Address;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/**
 * Measures outages by pinging an address every millisecond, and recording which requests got a
 * response. The probe runs on its own thread inside a network namespace, and sends at most {@value
 * #MAX_REQUESTS} requests.
 */
public final class IcmpProbe implements AutoCloseable {
  public static final int MAX_REQUESTS = 120_000;
  private static final long INTERVAL_NANOS = 1_000_000;
  private static final int ICMP = 1;

  /** The real-time priority of the probe, which is above that of the programs that it measures. */
  private static final int PRIORITY = 85;

  private static final byte ECHO_REQUEST = 8;
  private static final int LENGTH = 16;
  private static final ValueLayout.OfShort U16 =
      ValueLayout.JAVA_SHORT_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);
  private static final ValueLayout.OfInt U32 =
      ValueLayout.JAVA_INT_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);

  /** Several probes of one program must not take each other's answers. */
  private static final AtomicInteger IDENTIFIERS =
      new AtomicInteger((int) ProcessHandle.current().pid() * 31);

  private final long[] sentNanos = new long[MAX_REQUESTS];
  private final boolean[] answered = new boolean[MAX_REQUESTS];
  private final int id = IDENTIFIERS.incrementAndGet() & 0xffff;
  private final Thread thread;
  private volatile boolean stop;
  private volatile int sent;
  private volatile int newestResponse = -1;

  /** Starts at once. */
  public IcmpProbe(Path namespace, Inet4Address target) {
    thread =
        Thread.ofPlatform()
            .name("icmp-probe")
            .daemon()
            .start(() -> {
              NetworkNamespace.enter(namespace);
              run(target);
            });
  }

  private void run(Inet4Address target) {
    ThreadScheduling.timerSlack(1);
    // Without real-time priority, which needs a privilege, the probe also measures its own waits
    // for a processor.
    boolean _ = ThreadScheduling.roundRobin(PRIORITY);
    try (Arena arena = Arena.ofConfined();
        RawIpSocket socket = RawIpSocket.open(ICMP)) {
      MemorySegment out = arena.allocate(LENGTH);
      MemorySegment in = arena.allocate(2048);
      long start = System.nanoTime();
      for (int i = 0; i < MAX_REQUESTS && !stop; i++) {
        long due = start + i * INTERVAL_NANOS;
        while (System.nanoTime() < due) {
          receive(socket, in);
          LockSupport.parkNanos(Math.min(200_000, due - System.nanoTime()));
        }
        sentNanos[i] = System.nanoTime();
        request(out, i);
        socket.send(out, LENGTH, target);
        sent = i + 1;
        receive(socket, in);
      }
      // The last answers are on their way.
      long end = System.nanoTime() + 50_000_000L;
      while (System.nanoTime() < end) {
        receive(socket, in);
        LockSupport.parkNanos(200_000);
      }
    }
  }

  private void request(MemorySegment out, int number) {
    out.fill((byte) 0);
    out.set(ValueLayout.JAVA_BYTE, 0, ECHO_REQUEST);
    out.set(U16, 4, (short) id);
    out.set(U16, 6, (short) number);
    out.set(U32, 8, number);
    int sum = 0;
    for (int i = 0; i < LENGTH; i += 2) {
      sum += out.get(U16, i) & 0xffff;
    }
    sum = (sum & 0xffff) + (sum >>> 16);
    sum = (sum & 0xffff) + (sum >>> 16);
    out.set(U16, 2, (short) ~sum);
  }

  private void receive(RawIpSocket socket, MemorySegment in) {
    for (int n = socket.receive(in); n > 0; n = socket.receive(in)) {
      int header = (in.get(ValueLayout.JAVA_BYTE, 0) & 0xf) * 4;
      if (n < header + LENGTH
          || in.get(ValueLayout.JAVA_BYTE, header) != 0
          || (in.get(U16, header + 4) & 0xffff) != id) {
        continue;
      }
      int number = in.get(U32, header + 8);
      if (number >= 0 && number < MAX_REQUESTS) {
        answered[number] = true;
        newestResponse = Math.max(newestResponse, number);
      }
    }
  }

  /** Whether requests sent just now are answered. */
  public boolean isResponding() {
    return sent - newestResponse < 20 && newestResponse > 50;
  }

  /** Requests sent so far. */
  public int sent() {
    return sent;
  }

  @Override
  public void close() {
    stop = true;
    try {
      thread.join(5_000);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Returns the longest outage, or 0 if all requests got a response. An outage lasts from the
   * sending of the first request in a series of lost ones to the sending of the next successful
   * request. A stall of the probe itself is therefore no outage. Call this after {@link #close}.
   */
  public double maxGapMillis() {
    long max = 0;
    int last = -1;
    for (int i = 0; i < sent; i++) {
      if (answered[i]) {
        if (last >= 0 && i - last > 1) {
          max = Math.max(max, sentNanos[i] - sentNanos[last + 1]);
        }
        last = i;
      }
    }
    return max / 1e6;
  }
}
