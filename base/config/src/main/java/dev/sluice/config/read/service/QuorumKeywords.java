package dev.sluice.config.read.service;

import static dev.sluice.config.read.check.CheckTimingKeywords.ALPHA;
import static dev.sluice.config.read.service.BasicServiceKeywords.HA_SUSPEND;
import static dev.sluice.config.read.service.BasicServiceKeywords.LB_KIND;

import dev.sluice.config.model.service.PoolPolicy;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.ScriptCommand;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.TextSpan;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * Declares the keywords of {@code virtual_server} for its quorum and its sorry server, and builds
 * their model. The quorum is the total weight of healthy servers that the service needs. The sorry
 * server takes the traffic while the quorum is lost.
 */
final class QuorumKeywords {
  static final KeywordTable<ParsedValues> KEYWORDS = KeywordTable.part();

  static {
    KEYWORDS
        .flag("alpha")
        .sameAs(ALPHA)
        .allowUntrusted()
        .meaning("Real servers start down until their first success.");
  }

  private static final Setting<Boolean> OMEGA =
      KEYWORDS
          .flag("omega")
          .allowUntrusted()
          .meaning("Also run quorum and real-server scripts on shutdown.");

  static final Setting<Integer> QUORUM =
      KEYWORDS
          .value("quorum", ValueTypes.integer(1, Integer.MAX_VALUE))
          .byDefault(1)
          .allowUntrusted()
          .meaning("The minimum total weight of healthy servers that keeps the service up.");

  static final Setting<Integer> HYSTERESIS =
      KEYWORDS
          .value("hysteresis", ValueTypes.integer(0, Integer.MAX_VALUE))
          .byDefault(0)
          .allowUntrusted()
          .meaning(
              "The service goes down below quorum minus this value, and comes back up at quorum plus this value.");

  static final Setting<ScriptCommand> QUORUM_UP =
      KEYWORDS
          .value("quorum_up", ValueTypes.command())
          .meaning("Script to run when the quorum is regained.");

  static final Setting<ScriptCommand> QUORUM_DOWN =
      KEYWORDS
          .value("quorum_down", ValueTypes.command())
          .meaning("Script to run when the quorum is lost.");

  static final Setting<SorryServerLine> SORRY_SERVER =
      KEYWORDS
          .value("sorry_server", ValueTypes.address(), QuorumKeywords::parseSorryServer)
          .allowUntrusted()
          .withSyntax("ADDRESS [PORT]")
          .meaning("The server that gets all new clients while the service has no quorum.");

  private static final Setting<Boolean> SORRY_SERVER_INHIBIT =
      KEYWORDS
          .flag("sorry_server_inhibit", QuorumKeywords::warnIfNoSorryServer)
          .allowUntrusted()
          .meaning(
              "When the sorry server is no longer needed, set its weight to 0 instead of removing it.");

  static final Setting<ForwardingMethodType.Value> SORRY_SERVER_LVS_METHOD =
      KEYWORDS
          .value("sorry_server_lvs_method", new ForwardingMethodType())
          .inherits(LB_KIND)
          .invalidConsequence("lb_kind applies")
          .allowUntrusted()
          .meaning("The forwarding method for the sorry server.");

  /** A parsed {@code sorry_server} line. The port is 0 if the line has none. */
  record SorryServerLine(InetAddress address, int port, TextSpan at) {}

  private QuorumKeywords() {}

  static VirtualServer.Pool build(
      ParsedValues b, VirtualServer.@Nullable SorryServer sorry, @Nullable PoolPolicy policy) {
    return new VirtualServer.Pool(
        b.get(ALPHA),
        b.get(OMEGA),
        b.get(QUORUM),
        b.get(HYSTERESIS),
        sorry,
        b.get(SORRY_SERVER_INHIBIT),
        b.get(HA_SUSPEND),
        policy);
  }

  private static @Nullable SorryServerLine parseSorryServer(
      ParsedValues b, InetAddress address, LineArguments args) {
    Integer port = PortAndRangeParser.parseOptionalPort(args, "the sorry server is ignored");
    return port == null ? null : new SorryServerLine(address, port, args.tokens().get(1).at());
  }

  private static Boolean warnIfNoSorryServer(ParsedValues b, Boolean on, LineArguments args) {
    if (!b.has(SORRY_SERVER)) {
      args.diagnostics()
          .warning(
              args.at(),
              "no-sorry-server",
              "there is no sorry_server above this line",
              "keepalived ignores it",
              "write it below the line 'sorry_server ADDRESS PORT'");
    }
    return on;
  }
}
