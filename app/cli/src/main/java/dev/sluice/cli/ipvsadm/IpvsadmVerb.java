package dev.sluice.cli.ipvsadm;

import dev.sluice.cli.command.Verb;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** {@code sluice help ipvsadm}; the line itself has a grammar of its own and never comes here. */
public final class IpvsadmVerb implements Verb {
  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Lists and changes the services that the running daemon forwards, with ipvsadm's own"
                + " options",
            "and output. The launcher does the same under the name ipvsadm (a symbolic link).",
            "Without a daemon it works on the kernel's IPVS, unless sluice forwards by XDP here.",
            "'sluice ipvsadm -h' prints the options.");
  }

  @Override
  public int run(ParseResult line, Context context) {
    context.terminal().out().print(IpvsadmCommand.help());
    return dev.sluice.api.ExitCode.OK;
  }
}
