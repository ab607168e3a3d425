package dev.sluice.report.status;

import dev.sluice.api.trace.CaptureAnswer;
import dev.sluice.api.trace.TraceAnswer;
import dev.sluice.api.trace.TraceQuestion;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.director.event.ServerNames;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.ObjectNames;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.ServiceTable.Prefix;
import dev.sluice.lvs.Trace;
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

/** Answers {@code sluice trace} from the plane. */
public final class Tracing {
  private Tracing() {}

  /**
   * The packets since the last question, with their verdicts.
   *
   * @return a {@link TraceAnswer}, or a {@link CaptureAnswer} if the question asks for frames
   * @throws PlaneException when there is no plane
   * @throws IllegalArgumentException when the host is no address
   */
  public static Object answer(@Nullable Plane plane, NameLookup names, TraceQuestion question) {
    if (plane == null) {
      throw new PlaneException("no packets are forwarded here: the daemon runs with --plane none");
    }
    String host = question.host();
    Trace trace =
        plane.trace(
            new Trace.Filter(
                host == null ? null : prefix(host, names), question.port(), question.frames()),
            question.after());
    Instant now = Instant.now();
    long nowNanos = System.nanoTime();
    Map<Integer, String> devices = new HashMap<>();
    List<TraceAnswer.Packet> packets = new ArrayList<>();
    List<CaptureAnswer.Frame> frames = new ArrayList<>();
    for (Trace.Packet p : trace.packets()) {
      Instant at = now.minusNanos(nowNanos - p.nanos());
      String device = devices.computeIfAbsent(p.ifindex(), Tracing::device);
      TraceAnswer.Packet packet = packet(p, names.of(p.service(), p.real()), device, at);
      packets.add(packet);
      if (p.frame() != null) {
        frames.add(frame(packet, p.frame(), at));
      }
    }
    return question.frames()
        ? new CaptureAnswer(trace.last(), trace.missed(), frames)
        : new TraceAnswer(trace.last(), packets);
  }

  private static CaptureAnswer.Frame frame(
      TraceAnswer.Packet packet, Trace.Frame frame, Instant at) {
    byte[] bytes = new byte[frame.bytes().remaining()];
    frame.bytes().duplicate().get(bytes);
    return new CaptureAnswer.Frame(
        packet,
        Instant.EPOCH.until(at, ChronoUnit.NANOS),
        frame.length(),
        Base64.getEncoder().encodeToString(bytes));
  }

  private static Prefix prefix(String text, NameLookup names) {
    if (ObjectNames.isName(text)) {
      InetAddress named = names.address(text);
      return new Prefix(named, Addresses.width(named));
    }
    int slash = text.indexOf('/');
    InetAddress address = InetAddress.ofLiteral(slash < 0 ? text : text.substring(0, slash));
    int most = address.getAddress().length * 8;
    int bits = slash < 0 ? most : bits(text.substring(slash + 1));
    if (bits < 0 || bits > most) {
      throw new IllegalArgumentException(
          "'" + text + "': the prefix length must be a number from 0 to " + most);
    }
    return new Prefix(address, bits);
  }

  /** Parses a number; -1: it is none. */
  private static int bits(String text) {
    return text.matches("\\d{1,3}") ? Integer.parseInt(text) : -1;
  }

  private static TraceAnswer.Packet packet(
      Trace.Packet p, ServerNames names, String device, Instant at) {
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
