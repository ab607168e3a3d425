package dev.sluice.daemon.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.director.port.DirectorEffect.ReadArrivals;
import dev.sluice.director.testing.Blocks;
import dev.sluice.director.testing.TestDirector;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.PacketTraceBatch;
import dev.sluice.lvs.ServiceTable;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class XdpArrivalReaderTest {
  private static final InetAddress WEB = Blocks.VIP;
  private static final InetAddress MAIL = Blocks.ip("192.0.2.11");
  private static final int CARD = 2;
  private static final int CONTAINER = 7;
  private static final String ROUTER = "00:00:00:00:00:01";

  private final ServiceTable table =
      TestDirector.of(Blocks.service() + Blocks.service("192.0.2.11", "", Blocks.ONE))
          .view()
          .activeTable();

  /** The device on which the packets of each busy VIP arrive. */
  private final Map<InetAddress, Integer> traffic = new HashMap<>();

  private final Map<InetAddress, Long> packets = new HashMap<>();
  private final DataPlane plane =
      (DataPlane)
          Proxy.newProxyInstance(
              DataPlane.class.getClassLoader(),
              new Class<?>[] {DataPlane.class},
              (_, method, arguments) ->
                  switch (method.getName()) {
                    case "counters" -> counters();
                    case "trace" -> trace((PacketTraceBatch.Filter) arguments[0]);
                    default -> status();
                  });
  private final XdpArrivalReader reader = new XdpArrivalReader(() -> plane, () -> table);
  private int traces;
  private long repliesPerReading;
  private long replies;

  private DataPlane.Status status() {
    long all = replies + packets.values().stream().mapToLong(Long::longValue).sum();
    var card = new DataPlane.Attachment("eth0", CARD, "xdp-native", "");
    return new DataPlane.Status("xdp", "native", false, List.of(card), Map.of("forwarded", all));
  }

  private List<DataPlane.ServiceCounters> counters() {
    return table.services().stream()
        .map(ServiceTable.Service::key)
        .map(key ->
            new DataPlane.ServiceCounters(
                key,
                new DataPlane.Counters(0, packets.getOrDefault(key.address(), 0L), 0, 0, 0),
                List.of(
                    new DataPlane.RealCounters(
                        Blocks.ONE, 0, 0, new DataPlane.Counters(0, 0, replies, 0, 0)))))
        .toList();
  }

  private PacketTraceBatch trace(PacketTraceBatch.Filter filter) {
    traces++;
    var frame = new PacketTraceBatch.Frame(ByteBuffer.allocate(60).put(11, (byte) 1), 60);
    List<PacketTraceBatch.Packet> seen = new ArrayList<>();
    traffic.forEach((vip, device) ->
        seen.add(
            new PacketTraceBatch.Packet(
                Blocks.ip("198.51.100.7"),
                1,
                vip,
                80,
                6,
                40,
                device,
                "forwarded",
                null,
                Blocks.ONE,
                0,
                frame)));
    return new PacketTraceBatch(1, seen.stream().filter(filter::matches).toList(), 0);
  }

  /** Returns for each reading the sender of a VIP's clients, "?" for a doubt, or "-" for none. */
  private List<String> read(InetAddress vip, int readings) {
    var request =
        new ReadArrivals(
            Map.of(WEB, "eth0", MAIL, "eth0"),
            Set.of(),
            Set.of(),
            Set.of(),
            Set.of(Blocks.ONE.address()));
    return IntStream.range(0, readings)
        .mapToObj(_ -> {
          traffic.keySet().forEach(busy -> packets.merge(busy, 1L, Long::sum));
          replies += repliesPerReading;
          Map<InetAddress, String> senders = new HashMap<>();
          Map<InetAddress, String> unknown = new HashMap<>();
          reader.read(request, senders, unknown);
          return senders.getOrDefault(vip, unknown.containsKey(vip) ? "?" : "-");
        })
        .toList();
  }

  @Test
  void everyBusyVipGetsItsSenderAndTracesAreRare() {
    assertThat(read(WEB, 5)).containsOnly("-");
    assertThat(traces).isZero();

    traffic.putAll(Map.of(WEB, CARD, MAIL, CARD));
    assertThat(read(WEB, 3)).doesNotContain("-");
    assertThat(read(WEB, 30)).containsOnly(ROUTER);
    assertThat(read(MAIL, 30)).containsOnly(ROUTER);
    assertThat(traces).isLessThan(20);

    traffic.clear();
    assertThat(read(WEB, 3)).containsOnly("-");
  }

  @Test
  void aContainerIsNoMisdirectedClientAndHidesNone() {
    traffic.put(WEB, CONTAINER);
    assertThat(read(WEB, 15)).doesNotContain(ROUTER).containsSequence("?", "-", "-", "-");

    traffic.put(WEB, CARD);
    assertThat(read(WEB, 30)).doesNotContain("-").contains(ROUTER);
  }

  @Test
  void translatedRepliesShowTheirServer() {
    assertThat(read(Blocks.ONE.address(), 2)).containsOnly("-");
    repliesPerReading = 1;
    assertThat(read(Blocks.ONE.address(), 2)).containsOnly("");
    repliesPerReading = 0;
    assertThat(read(Blocks.ONE.address(), 2)).containsOnly("-");
  }
}
