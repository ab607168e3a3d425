package dev.sluice.report.status;

import dev.sluice.api.TraceAnswer;
import dev.sluice.api.TraceQuestion;
import dev.sluice.config.model.Protocol;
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
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Answers {@code sluice trace} from the plane. */
public final class Tracing {
  private Tracing() {}

  /**
   * The packets since the last question, with their verdicts.
   *
   * @throws PlaneException when there is no plane
   * @throws IllegalArgumentException when the host is no address
   */
  public static TraceAnswer answer(
      @Nullable Plane plane, NameLookup names, TraceQuestion question) {
    if (plane == null) {
      throw new PlaneException("no packets are forwarded here: the daemon runs with --plane none");
    }
    String host = question.host();
    Trace trace =
        plane.trace(
            new Trace.Filter(host == null ? null : prefix(host, names), question.port()),
            question.after());
    String now = Instant.now().truncatedTo(ChronoUnit.MILLIS).toString();
    return new TraceAnswer(
        trace.last(),
        trace.packets().stream()
            .map(packet -> packet(packet, names.of(packet.service(), packet.real()), now))
            .toList());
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
          "'" + text + "': a network's length is a number from 0 to " + most);
    }
    return new Prefix(address, bits);
  }

  /** Parses a number; -1: it is none. */
  private static int bits(String text) {
    return text.matches("\\d{1,3}") ? Integer.parseInt(text) : -1;
  }

  private static TraceAnswer.Packet packet(Trace.Packet p, ServerNames names, String now) {
    return new TraceAnswer.Packet(
        Addresses.endpoint(p.source(), p.sourcePort()),
        Addresses.endpoint(p.destination(), p.destinationPort()),
        protocol(p.protocol()),
        p.bytes(),
        device(p.ifindex()),
        p.verdict(),
        p.service() == null ? null : p.service().toString(),
        p.real() == null ? null : Addresses.endpoint(p.real().address(), p.real().port()),
        now,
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
