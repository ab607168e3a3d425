package dev.sluice.cli.ipvsadm;

import dev.sluice.cli.command.Verb;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParseResult;

/** {@code sluice help ipvsadm}; the line itself has a grammar of its own and never comes here. */
public final class IpvsadmVerb implements Verb {
  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Lists and changes the services of the running daemon, with the options and the"
                + " output of ipvsadm. A symbolic link to sluice with the name ipvsadm does the"
                + " same.",
            "If no daemon is running, the command works on the kernel's IPVS, unless"
                + " sluice's eBPF data plane is forwarding on this machine.");
    // Main passes the line to ipvsadm's own parser, so only the help and completion use this.
    spec.addPositional(
        PositionalParamSpec.builder()
            .index("0..*")
            .arity("0..*")
            .paramLabel("ARGUMENT")
            .type(List.class)
            .auxiliaryTypes(String.class)
            .completionCandidates(IpvsadmCommand.longOptions())
            .description("the options of ipvsadm, which 'sluice ipvsadm -h' lists")
            .build());
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example("List the services and their servers", "sluice ipvsadm -L -n"),
        new Example("List the connections", "sluice ipvsadm -L -n -c"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    context.terminal().out().print(IpvsadmCommand.help());
    return dev.sluice.api.ExitCode.OK;
  }
}
