package dev.sluice.report.status;

import dev.sluice.api.trace.CaptureAnswer;
import dev.sluice.api.trace.TraceAnswer;
import dev.sluice.api.trace.TraceQuestion;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.director.event.ServiceAndServerNames;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.ObjectNames;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.PacketTraceBatch;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.ServiceTable.Prefix;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Serves {@code sluice trace}: it fetches the recently traced packets from the data plane, and
 * converts them into API records with their verdict, service and server. The client polls, and each
 * request says after which packet to continue. The daemon calls it on the core thread.
 */
public final class PacketTraceReports {
  private PacketTraceReports() {}

  /**
   * Returns the packets since the previous request, with their verdicts.
   *
   * @return a {@link TraceAnswer}, or a {@link CaptureAnswer} if the request asks for frames
   * @throws PlaneException if there is no plane
   * @throws IllegalArgumentException if the host is not a valid address
   */
  public static Object answer(
      @Nullable DataPlane plane, ServiceNameLookup names, TraceQuestion request) {
    if (plane == null) {
      throw new PlaneException("no packets are forwarded here: the daemon runs with --plane none");
    }
    String host = request.host();
    PacketTraceBatch trace =
        plane.trace(
            new PacketTraceBatch.Filter(
                host == null ? null : prefix(host, names), request.port(), request.frames()),
            request.after());
    Instant now = Instant.now();
    long nowNanos = System.nanoTime();
    Map<Integer, String> devices = new HashMap<>();
    List<TraceAnswer.Packet> packets = new ArrayList<>();
    List<CaptureAnswer.Frame> frames = new ArrayList<>();
    for (PacketTraceBatch.Packet p : trace.packets()) {
      Instant at = now.minusNanos(nowNanos - p.nanos());
      String device = devices.computeIfAbsent(p.ifindex(), PacketTraceReports::device);
      TraceAnswer.Packet packet = packet(p, names.of(p.service(), p.real()), device, at);
      packets.add(packet);
      if (p.frame() != null) {
        frames.add(frame(packet, p.frame(), at));
      }
    }
    return request.frames()
        ? new CaptureAnswer(trace.lastSequence(), trace.missed(), frames)
        : new TraceAnswer(trace.lastSequence(), packets);
  }

  private static CaptureAnswer.Frame frame(
      TraceAnswer.Packet packet, PacketTraceBatch.Frame frame, Instant at) {
    byte[] bytes = new byte[frame.bytes().remaining()];
    frame.bytes().duplicate().get(bytes);
    return new CaptureAnswer.Frame(
        packet,
        Instant.EPOCH.until(at, ChronoUnit.NANOS),
        frame.length(),
        Base64.getEncoder().encodeToString(bytes));
  }

  private static Prefix prefix(String text, ServiceNameLookup names) {
    if (ObjectNames.isName(text)) {
      InetAddress named = names.address(text);
      return new Prefix(named, Addresses.width(named));
    }
    int slash = text.indexOf('/');
    InetAddress address = InetAddress.ofLiteral(slash < 0 ? text : text.substring(0, slash));
    int maxBits = address.getAddress().length * 8;
    int bits = slash < 0 ? maxBits : bits(text.substring(slash + 1));
    if (bits < 0 || bits > maxBits) {
      throw new IllegalArgumentException(
          "'" + text + "': the prefix length must be a number from 0 to " + maxBits);
    }
    return new Prefix(address, bits);
  }

  /** Parses a prefix length, and returns -1 if the text is not a number. */
  private static int bits(String text) {
    return text.matches("\\d{1,3}") ? Integer.parseInt(text) : -1;
  }

  private static TraceAnswer.Packet packet(
      PacketTraceBatch.Packet p, ServiceAndServerNames names, String device, Instant at) {
    return new TraceAnswer.Packet(
        Addresses.endpoint(p.source(), p.sourcePort()),
        Addresses.endpoint(p.destination(), p.destinationPort()),
        protocol(p.protocol()),
        p.bytes(),
        device,
        p.verdict(),
        p.service() == null ? null : p.service().toString(),
        p.real() == null ? null : Addresses.endpoint(p.real().address(), p.real().port()),
        at.truncatedTo(ChronoUnit.MILLIS).toString(),
        names.service(),
        names.real());
  }

  private static String protocol(int number) {
    return Stream.of(Protocol.values())
        .filter(p -> p.number() == number)
        .map(p -> p.name().toLowerCase(Locale.ROOT))
        .findFirst()
        .orElse(String.valueOf(number));
  }

  private static String device(int ifindex) {
    try {
      NetworkInterface device = NetworkInterface.getByIndex(ifindex);
      return device == null ? "device " + ifindex : device.getName();
    } catch (SocketException e) {
      return "device " + ifindex;
    }
  }
}
