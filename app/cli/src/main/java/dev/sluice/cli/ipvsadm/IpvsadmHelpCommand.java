package dev.sluice.cli.ipvsadm;

import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.Subcommand;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Supplies the help, the manual page and the shell completion for {@code sluice ipvsadm}. The
 * command line itself never reaches this class: it has a syntax of its own, so {@code Main} passes
 * it to {@link IpvsadmCommand}.
 */
public final class IpvsadmHelpCommand implements Subcommand {
  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Lists and changes the services of the running daemon, with the options and the"
                + " output of ipvsadm. A symbolic link to sluice with the name ipvsadm does the"
                + " same.",
            "If no daemon is running, the command works on the kernel's IPVS, unless"
                + " sluice's eBPF data plane is forwarding on this machine.");
    // Main passes the line to the ipvsadm parser, so only the help and completion use this
    // declaration.
    Declare.argument(
        spec,
        "ARGUMENT",
        "0..*",
        "the options of ipvsadm, which 'sluice ipvsadm -h' lists",
        IpvsadmCommand.longOptions());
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
