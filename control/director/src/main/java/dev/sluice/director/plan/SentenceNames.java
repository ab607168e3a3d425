package dev.sluice.director.plan;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.event.Explanation;
import dev.sluice.director.event.ServerNames;
import dev.sluice.linux.ObjectNames;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Adds names to the daemon's own sentences: {@code no quorum in shop (192.0.2.10:80/tcp)}.
 *
 * <p>Rules, planes and probes know services and servers by address, and keep their sentences for a
 * long time. So names are added where a sentence goes to a person, and a renaming shows at once.
 * Commands, remedies and quotations stay as they are, so that they can be pasted. Like its {@link
 * NameLookup}, an instance serves one request.
 */
public final class SentenceNames {
  private static final String IPV4 = "\\d{1,3}(?:\\.\\d{1,3}){3}";
  private static final Pattern PARTS =
      Pattern.compile(
          "(?<![\\w.:/-])(?:(?<verbatim>'[^']*'|sluice [^;\\n]*|remedy: .*)"
              + "|fwmark (?<mark>\\d{1,10})(?<inet6> inet6)?"
              + "|(?<host>\\[[\\da-f:.]+]|"
              + IPV4
              + "):(?<port>\\d{1,5})(?:/(?<protocol>tcp|udp|sctp))?"
              + "|(?<bare>"
              + IPV4
              + "|[\\da-f]*:[\\da-f]*:[\\da-f:]*[\\da-f]))");

  private final NameLookup names;

  /**
   * An address in a sentence.
   *
   * @param service null: it is not written as one
   * @param server with port 0 if it is {@code bare}; null: it is a firewall mark
   */
  private record Mention(
      int start,
      int end,
      VirtualServer.@Nullable Key service,
      @Nullable RealKey server,
      boolean bare) {}

  /** Uses the names of a plan. */
  public SentenceNames(ServicePlan plan) {
    this.names = new NameLookup(plan);
  }

  /** Uses the names in a configuration, for commands that need no daemon. */
  public static SentenceNames of(Configuration configuration) {
    return new SentenceNames(ServicePlan.of(configuration, false, true));
  }

  /** The sentence with a name at the first mention of each service and server that has one. */
  public String in(String sentence) {
    return in(sentence, null);
  }

  /** The same for each of several. */
  public List<String> inAll(List<String> sentences) {
    return sentences.stream().map(this::in).toList();
  }

  /** The same for a sentence that may be missing. */
  public @Nullable String inOptional(@Nullable String sentence) {
    return sentence == null ? null : in(sentence);
  }

  /** The same for a symptom, which also speaks of its service's servers without their ports. */
  public Explanation in(Explanation e) {
    VirtualServer.Key service = service(e.subject());
    return new Explanation(
        e.kind(),
        in(e.subject()),
        in(e.fact(), service),
        in(e.likely(), service),
        e.proof(),
        e.remedy(),
        e.otherwise());
  }

  /** The names of a service and of one of its servers, both written as in sentences. */
  public ServerNames of(String service, @Nullable String server) {
    List<Mention> servers = server == null ? List.of() : mentions(server);
    return names.of(service(service), servers.isEmpty() ? null : servers.getFirst().server);
  }

  private static VirtualServer.@Nullable Key service(String text) {
    List<Mention> found = mentions(text);
    return found.isEmpty() ? null : found.getFirst().service;
  }

  private String in(String sentence, VirtualServer.@Nullable Key subject) {
    List<Mention> mentions = mentions(sentence);
    List<VirtualServer.Key> services =
        subject != null
            ? List.of(subject)
            : mentions.stream()
                .map(Mention::service)
                .filter(Objects::nonNull)
                .filter(names::has)
                .toList();
    var text = new StringBuilder();
    Set<String> seen = new HashSet<>();
    int copied = 0;
    for (Mention mention : mentions) {
      String address = sentence.substring(mention.start, mention.end);
      boolean labelled =
          sentence.startsWith("(", mention.start - 1) && sentence.startsWith(")", mention.end);
      // Without a port, and outside a symptom, an address may be a director's or a router's.
      if (seen.add(address) && !labelled && (subject != null || !mention.bare)) {
        text.append(sentence, copied, mention.start)
            .append(ObjectNames.label(name(mention, services), address));
        copied = mention.end;
      }
    }
    return text.append(sentence, copied, sentence.length()).toString();
  }

  private @Nullable String name(Mention mention, List<VirtualServer.Key> services) {
    RealKey server = mention.server;
    if (server == null || (mention.service != null && names.has(mention.service))) {
      return names.of(mention.service, null).service();
    }
    if (services.isEmpty()) {
      return names.ofAnyService(server);
    }
    return services.stream()
        .map(service ->
            mention.bare
                ? names.ofHost(service, server.address())
                : names.of(service, server).real())
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(null);
  }

  private static List<Mention> mentions(String sentence) {
    List<Mention> all = new ArrayList<>();
    for (Matcher part = PARTS.matcher(sentence); part.find(); ) {
      try {
        if (part.group("verbatim") == null) {
          all.add(mention(part));
        }
      } catch (IllegalArgumentException _) {
        // It only looks like an address, as a time of day or a MAC does.
      }
    }
    return all;
  }

  private static Mention mention(Matcher part) {
    int start = part.start();
    int end = part.end();
    if (part.group("mark") != null) {
      int ipVersion = part.group("inet6") == null ? 4 : 6;
      var service = VirtualServer.Key.ofMark(Long.parseLong(part.group("mark")), ipVersion);
      return new Mention(start, end, service, null, false);
    }
    if (part.group("bare") != null) {
      return new Mention(
          start, end, null, new RealKey(InetAddress.ofLiteral(part.group()), 0), true);
    }
    var place =
        new RealKey(
            InetAddress.ofLiteral(part.group("host")), Integer.parseInt(part.group("port")));
    String protocol = part.group("protocol");
    VirtualServer.Key service =
        protocol == null
            ? null
            : new VirtualServer.Key(
                place.address(), place.port(), Protocol.valueOf(protocol.toUpperCase(Locale.ROOT)));
    return new Mention(start, end, service, place, false);
  }
}
