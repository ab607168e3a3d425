package dev.sluice.bench.redispatch;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.lab.Host;
import dev.sluice.lab.Lab;
import dev.sluice.lab.Segment;
import dev.sluice.linux.socket.PacketSocket;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Joins two segments. In each direction it loses 5% of TCP's packets, and delays the others by up
 * to 1.5 s. Unlike with netem, the nth packet between two ports has the same fate in every run, so
 * that two runs can be compared.
 */
final class LossyLink {
  private static final double LOSS = 0.05;
  private static final int MOST_MILLIS = 1500;
  private static final int ETHER_TYPE = 12;
  private static final int PROTOCOL = 23;
  private static final int PORTS = 34;

  private record End(PacketSocket socket, int ifindex) {}

  private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
  private final MemorySegment buffer = Arena.ofAuto().allocate(2048);
  private final Map<Integer, SplittableRandom> fates = new HashMap<>();

  private LossyLink() {}

  static void between(Lab lab, Segment one, Segment other) {
    Host host = lab.host("link");
    End a = join(host, one, "eth0", "203.0.113.1/32");
    End b = join(host, other, "eth1", "203.0.113.2/32");
    var link = new LossyLink();
    var _ =
        link.thread.scheduleWithFixedDelay(
            () -> {
              link.carry(a, b);
              link.carry(b, a);
            },
            0,
            5,
            TimeUnit.MILLISECONDS);
    lab.onClose(
        "the lossy link",
        () -> {
          link.thread.close();
          a.socket.close();
          b.socket.close();
        });
  }

  private static End join(Host host, Segment segment, String device, String address) {
    int ifindex = segment.join(host, device, address).ifindex(device);
    segment.asHardware(host, device); // else frames come without their checksums
    return new End(Farm.in(host, () -> PacketSocket.listen(ifindex, PacketSocket.ALL)), ifindex);
  }

  private void carry(End from, End to) {
    for (int bytes = from.socket.receive(buffer); bytes > 0; bytes = from.socket.receive(buffer)) {
      byte[] frame = buffer.asSlice(0, bytes).toArray(JAVA_BYTE);
      ByteBuffer fields = ByteBuffer.wrap(frame);
      if (fields.getShort(ETHER_TYPE) != 0x0800 || frame[PROTOCOL] != 6) {
        send(to, frame);
        continue;
      }
      SplittableRandom fate =
          fates.computeIfAbsent(fields.getInt(PORTS), ports -> new SplittableRandom(ports));
      if (fate.nextDouble() >= LOSS) {
        var _ =
            thread.schedule(
                () -> send(to, frame), fate.nextInt(MOST_MILLIS), TimeUnit.MILLISECONDS);
      }
    }
  }

  private void send(End to, byte[] frame) {
    buffer.copyFrom(MemorySegment.ofArray(frame));
    int _ = to.socket.send(to.ifindex, buffer, frame.length);
  }
}
