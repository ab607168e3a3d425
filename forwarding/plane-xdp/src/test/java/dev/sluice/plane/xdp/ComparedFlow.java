package dev.sluice.plane.xdp;

import dev.sluice.lab.Await;
import dev.sluice.lab.LabException;
import dev.sluice.plane.xdp.ComparedDirectors.Method;
import dev.sluice.plane.xdp.ForwardNet.Received;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;

/**
 * One connection through one of the {@link ComparedDirectors}. It sends packets, and describes what
 * arrives in words that are the same for both directors.
 */
final class ComparedFlow {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final int TCP_HEADER = 32;
  private static final int PSH = 0x08;
  private static final int CWR = 0x80;

  /** Marks what no receiver may see, whichever director has sent it. */
  static final String FAULT = "FAULT";

  /**
   * A frame to send.
   *
   * @param bytes of each IP packet; 0: it has no data
   * @param packets more than one: the card is to divide the frame
   * @param tail bytes of data in a last, shorter packet
   * @param offloaded the card is to complete the checksum
   */
  record Shape(int bytes, int packets, int tail, boolean offloaded, boolean df, int ttl, int tos) {
    static Shape single(int bytes, int tos) {
      return new Shape(bytes, 1, 0, false, true, 64, tos);
    }
  }

  /**
   * What came of a frame.
   *
   * @param macs the last bytes of those that the far side's packets were sent to
   * @param lines each packet and error
   */
  record Outcome(List<Integer> macs, List<String> lines) {
    boolean isFaulty() {
      return lines.stream().anyMatch(line -> line.contains(FAULT));
    }
  }

  private final ForwardNet net;
  private final Method method;
  private final boolean ipv6;
  private final boolean tcp;
  private final String client;
  private final int port;

  /** The client's port as its server sees it. */
  private int seenPort;

  private int errors;

  ComparedFlow(ForwardNet net, Method method, boolean ipv6, boolean tcp, String client, int port) {
    this.net = net;
    this.method = method;
    this.ipv6 = ipv6;
    this.tcp = tcp;
    this.client = client;
    this.port = port;
    seenPort = port;
  }

  /** The handshake, or the first datagram. */
  List<Outcome> open(boolean offloaded, int tos, boolean patient) {
    Shape bare = new Shape(0, 1, 0, offloaded, true, 64, tos);
    List<Outcome> steps = new ArrayList<>();
    steps.add(send(false, Frame.SYN, bare, patient));
    if (tcp && method.translates()) {
      steps.add(send(true, Frame.SYN | Frame.ACK, bare, patient));
    }
    if (tcp) {
      steps.add(send(false, Frame.ACK, bare, patient));
    }
    return steps;
  }

  /**
   * Sends data.
   *
   * @param patient waits until all of them have arrived, or an error
   */
  Outcome send(boolean reply, Shape shape, boolean patient) {
    return send(reply, Frame.ACK | PSH | (shape.packets > 1 ? CWR : 0), shape, patient);
  }

  /** How many errors the last frame has caused. */
  int errors() {
    return errors;
  }

  private Outcome send(boolean reply, int flags, Shape shape, boolean patient) {
    byte[] sent = packet(reply, flags, shape);
    if (shape.offloaded) {
      net.send(reply, offloads(shape), sent);
    } else {
      net.send(reply, sent);
    }
    Received heard = new Received();
    List<byte[]> far = reply ? heard.client : heard.server;
    List<byte[]> near = reply ? heard.server : heard.client;
    int packets = shape.packets + (shape.tail > 0 ? 1 : 0);
    List<String> lines = new ArrayList<>();
    try {
      Await.until(
          "the data or an error",
          TIMEOUT,
          () -> {
            net.settle(heard);
            net.settle(heard); // an error is behind the first one's way back
            near.removeIf(error -> !isAbout(error, sent));
            return !patient || !near.isEmpty() || Reassembly.of(far).size() >= packets;
          });
    } catch (LabException e) {
      lines.add(FAULT + ": " + e.getMessage());
    }
    far.forEach(ip -> lines.add(describeFrame(ip)));
    Reassembly.of(far).forEach(ip -> lines.add(describeData(ip, reply, packets > 1)));
    errors = near.size();
    // The segments of a burst cause one error, or one each if the card has not merged them.
    near.stream()
        .limit(packets > 1 ? 1 : errors)
        .forEach(error -> lines.add(describeError(error, sent, packets > 1)));
    return new Outcome(far.stream().map(heard.macs::get).distinct().toList(), lines);
  }

  // --- what is sent -----------------------------------------------------------------------------

  private int l4() {
    return ipv6 ? 40 : 20;
  }

  private int headers() {
    return l4() + (tcp ? TCP_HEADER : 8);
  }

  private int checksumAt() {
    return l4() + (tcp ? 16 : 6);
  }

  private byte[] packet(boolean reply, int flags, Shape shape) {
    int data = shape.bytes == 0 ? 0 : (shape.bytes - headers()) * shape.packets + shape.tail;
    ByteBuffer b = ByteBuffer.allocate(headers() - l4() + data);
    b.putShort((short) (reply ? method.serverPort() : port));
    b.putShort((short) (reply ? seenPort : ComparedDirectors.PORT));
    if (tcp) {
      boolean syn = (flags & Frame.SYN) != 0;
      b.putInt((reply ? 5000 : 1000) + (syn ? 0 : 1));
      b.putInt((flags & Frame.ACK) == 0 ? 0 : reply ? 1001 : 5001);
      b.put((byte) (TCP_HEADER << 2)).put((byte) flags).putShort((short) 0xffff).putInt(0);
      b.putInt(0x0101080a).putInt(7).putInt(0);
    } else {
      b.putShort((short) b.capacity()).putShort((short) 0);
    }
    for (int i = 0; i < data; i++) {
      b.put((byte) (i % 251 + port));
    }
    String seen = method == Method.FULL_NAT ? ComparedDirectors.local(ipv6) : client;
    String from = reply ? method.server(ipv6) : client;
    String to = reply ? seen : method.vip(ipv6);
    int protocol = tcp ? Ip4.TCP : Ip4.UDP;
    ByteBuffer ip;
    if (ipv6) {
      ip = ByteBuffer.wrap(Ip6.packet(from, to, protocol, shape.ttl, b.array()));
      ip.putInt(0, 6 << 28 | shape.tos << 20);
    } else {
      ip = ByteBuffer.wrap(Ip4.packet(from, to, protocol, shape.df ? 0x4000 : 0, 0, b.array()));
      ip.put(1, (byte) shape.tos).put(8, (byte) shape.ttl).putShort(10, (short) 0);
      ip.putShort(10, (short) ~Ip4.sum(ip.array(), 0, 20, 0));
    }
    int complete = ~sum(ip.array()) & 0xffff;
    int check = shape.offloaded ? pseudoSum(ip.array()) : complete == 0 ? 0xffff : complete;
    return ip.putShort(checksumAt(), (short) check).array();
  }

  /** A {@code struct virtio_net_hdr}. */
  private byte[] offloads(Shape shape) {
    int needsChecksum = 1;
    int kind = tcp ? (ipv6 ? 4 : 1) | 0x80 : 5; // VIRTIO_NET_HDR_GSO_…; with ECN for CWR
    boolean burst = shape.packets > 1;
    return ByteBuffer.allocate(10)
        .order(ByteOrder.nativeOrder())
        .put((byte) needsChecksum)
        .put((byte) (burst ? kind : 0))
        .putShort((short) (14 + headers()))
        .putShort((short) (burst ? shape.bytes - headers() : 0))
        .putShort((short) (14 + l4()))
        .putShort((short) (checksumAt() - l4()))
        .array();
  }

  private int pseudoSum(byte[] ip) {
    int start = ip[ipv6 ? 6 : 9] + ip.length - l4();
    return ipv6 ? Ip4.sum(ip, 8, 32, start) : Ip4.sum(ip, 12, 8, start);
  }

  /** 0xffff where the checksum above IP is right. */
  private int sum(byte[] ip) {
    return Ip4.sum(ip, l4(), ip.length - l4(), pseudoSum(ip));
  }

  // --- what arrives -----------------------------------------------------------------------------

  private static String require(boolean condition, String fault) {
    return condition ? "" : " " + FAULT + ": " + fault;
  }

  private String checkHeader(byte[] bytes, int at) {
    return require(ipv6 || Ip4.sum(bytes, at, 20, 0) == 0xffff, "IP checksum");
  }

  /** Linux fragments the packet, and a tunnel what is around it, so they cut at other places. */
  private String describeFrame(byte[] ip) {
    String size = ip.length > ComparedDirectors.NARROW ? "long" : "short";
    return (method.overhead(ipv6) > 0 ? size : ip.length + " bytes") + checkHeader(ip, 0);
  }

  private String describeData(byte[] whole, boolean reply, boolean burst) {
    byte[] ip = whole.clone();
    String faults = "";
    if (ip[ipv6 ? 6 : 9] != (tcp ? Ip4.TCP : Ip4.UDP) || isGue(ip)) {
      ip = Arrays.copyOfRange(whole, method.overhead(ipv6), whole.length);
      faults = checkTunnel(whole, ip, burst) + checkHeader(ip, 0);
    }
    faults += require(sum(ip) == 0xffff, "checksum above IP");
    ByteBuffer b = ByteBuffer.wrap(ip).putShort(checksumAt(), (short) 0);
    if (method == Method.FULL_NAT && !reply) {
      seenPort = Ip4.u16(ip, l4());
      b.putShort(l4(), (short) 0);
    }
    return "%s and data %08x%s"
        .formatted(
            HexFormat.of().formatHex(ip, 0, headers()), b.position(headers()).hashCode(), faults);
  }

  private boolean isGue(byte[] ip) {
    return ip[ipv6 ? 6 : 9] == Ip4.UDP && Ip4.u16(ip, l4() + 2) == ComparedDirectors.GUE_PORT;
  }

  private int tos(byte[] ip) {
    return ipv6 ? Ip4.u16(ip, 0) >> 4 & 0xff : ip[1] & 0xff;
  }

  /** The outer header is as docs/development/ipvs.md#tunnels has it. */
  private String checkTunnel(byte[] outer, byte[] inner, boolean burst) {
    int hops = ipv6 ? 7 : 8;
    int tos = (tos(inner) & 3) == 3 ? tos(inner) - 1 : tos(inner);
    boolean summed = isGue(outer) && !(burst && Ip4.u16(outer, l4() + 6) == 0);
    return require(outer[hops] == inner[hops], "outer TTL")
        + require(tos(outer) == tos, "outer DSCP or ECN")
        + require(!summed || sum(outer) == 0xffff, "outer UDP checksum");
  }

  /** Late errors about an earlier connection's burst are not. */
  private boolean isAbout(byte[] error, byte[] sent) {
    int ports = l4() + 8 + l4();
    return error.length < ports + 4
        || error[ipv6 ? 6 : 9] != (ipv6 ? Ip6.ICMP : Ip4.ICMP)
        || Arrays.equals(error, ports, ports + 4, sent, l4(), l4() + 4);
  }

  private String describeError(byte[] error, byte[] sent, boolean burst) {
    int quote = l4() + 8;
    if (error[ipv6 ? 6 : 9] != (ipv6 ? Ip6.ICMP : Ip4.ICMP) || error.length < quote + headers()) {
      return FAULT + ": the sender got " + HexFormat.of().formatHex(error);
    }
    int source = ipv6 ? 8 : 12;
    int address = ipv6 ? 16 : 4;
    int sum = ipv6 ? sum(error) : Ip4.sum(error, l4(), error.length - l4(), 0);
    int quoted = error.length - quote;
    int sequence = l4() + 4;
    // GRO may pass on a later segment first.
    int skipped =
        tcp
            ? ByteBuffer.wrap(error).getInt(quote + sequence)
                - ByteBuffer.wrap(sent).getInt(sequence)
            : 0;
    return "ICMP %d/%d, %d%s"
            .formatted(
                error[l4()],
                error[l4() + 1],
                ByteBuffer.wrap(error).getInt(l4() + 4),
                burst ? "" : ", quotes " + quoted)
        + checkHeader(error, 0)
        + checkHeader(error, quote)
        + require(sum == 0xffff, "ICMP checksum")
        + require(
            Arrays.equals(error, source + address, l4(), sent, source, source + address),
            "not to the sender")
        + require(
            Arrays.equals(error, quote + source, quote + l4(), sent, source, l4()),
            "quoted addresses")
        + require(
            skipped >= 0
                && skipped + quoted <= sent.length
                && Arrays.equals(
                    error,
                    quote + headers(),
                    error.length,
                    sent,
                    skipped + headers(),
                    skipped + quoted),
            "quoted data");
  }
}
