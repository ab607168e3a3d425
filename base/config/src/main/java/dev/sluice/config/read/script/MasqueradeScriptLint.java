package dev.sluice.config.read.script;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.table.ScriptCommand;
import dev.sluice.config.text.DiagnosticCollector;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Warns about notify scripts that add a masquerading or SNAT rule in a configuration with NAT
 * services. With IPVS, such a rule lets real servers reply although their gateway is not the
 * director. The eBPF data plane bypasses netfilter, so full NAT is needed instead.
 */
final class MasqueradeScriptLint {
  private static final Pattern RULE =
      Pattern.compile(
          "^[^#\\n]*(?:-j\\s+(?:MASQUERADE|SNAT)\\b|\\bnft\\b[^#\\n]*\\b(?:masquerade|snat)\\b)"
              + "[^\\n]*",
          Pattern.MULTILINE);

  private MasqueradeScriptLint() {}

  /** Reports the first masquerading script, if any real server uses NAT. */
  static void warn(
      Collection<ScriptCommand> commands,
      Configuration configuration,
      ConfigEnvironment environment,
      DiagnosticCollector diagnostics) {
    if (commands.isEmpty() || !hasNat(configuration)) {
      return;
    }
    for (ScriptCommand command : commands) {
      Matcher rule = RULE.matcher(String.join(" ", command.command()));
      boolean inArguments = rule.find();
      if (inArguments || rule.reset(text(command, environment)).find()) {
        diagnostics.lint(
            command.token().at(),
            "masquerade",
            command.shownProgram()
                + " masquerades"
                + (inArguments ? "" : ": '" + rule.group().strip() + "'"),
            "packets to real servers bypass netfilter here, so servers see the clients'"
                + " addresses and must reply through this director",
            "use lb_kind FNAT instead of NAT, so that servers see an address of this director, as with the rule ("
                + FullNat.CAVEAT
                + ")");
        return;
      }
    }
  }

  private static boolean hasNat(Configuration configuration) {
    return Stream.concat(
            configuration.virtualServers().stream(),
            configuration.selectedServices().stream().map(s -> s.service()))
        .map(VirtualServer::realServers)
        .anyMatch(
            all -> all.stream().anyMatch(r -> r.forwarding().method() == ForwardingMethod.NAT));
  }

  private static String text(ScriptCommand command, ConfigEnvironment environment) {
    try {
      return environment.readScriptPrefix(Path.of(command.command().getFirst()));
    } catch (InvalidPathException e) {
      return "";
    }
  }
}
