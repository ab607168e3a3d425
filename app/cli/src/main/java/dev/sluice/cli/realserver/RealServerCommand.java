package dev.sluice.cli.realserver;

import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.OptionParsers;
import dev.sluice.cli.command.ProcessCommandLine;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice realserver add|remove|script VIP…}, which prepares a real server for
 * direct routing or tunneling. It runs on the server and needs no daemon.
 *
 * <p>{@link RealServerSetup} configures the VIP, {@link TcpResetFilter} handles {@code
 * --drop-refusals}, and {@link RealServerBootInstaller} repeats the setup at boot. {@code script}
 * only prints the shell commands of {@link RealServerSetupScript}.
 */
public final class RealServerCommand implements Subcommand {
  private static final List<String> ACTIONS = List.of("add", "remove", "script");

  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Sets up this machine as a real server for direct routing or tunneling. 'add'"
                + " puts the VIP on lo as a host address, and hides it from ARP. 'remove' undoes"
                + " that. The command needs no running daemon.",
            "'script' changes nothing. It prints shell commands that set up a server for"
                + " direct routing, now and at every boot. That server needs systemd, but not"
                + " sluice.");
    Declare.argument(
        spec,
        String.join("|", ACTIONS),
        "1",
        "add the VIP, remove it, or print a setup script",
        ACTIONS);
    Declare.argument(spec, "VIP", "1..*", "IPv4 or IPv6 addresses");
    Declare.flag(
        spec, "--tunnel", "also accept tunnelled packets (lb_kind TUN) on tunl0 and ip6tnl0");
    Declare.values(
        spec,
        TcpResetDropRule.OPTION,
        "PORT",
        "drop the TCP resets that this server sends while nothing listens on these"
            + " ports (such as 80,443), so that redispatch can send the clients to another"
            + " server; needs nft. The list replaces the previous list, and 'none' removes"
            + " only this rule");
    Declare.flag(
        spec,
        "--persist",
        "repeat the setup at every boot, with a systemd unit or an ifupdown hook");
    Declare.value(
        spec,
        "--root",
        "DIR",
        "write only the files of --persist, into the image mounted at DIR; this"
            + " machine is not changed");
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example(
            "Set up this server for a VIP, now and at every boot",
            "sluice realserver add 192.0.2.10 --persist"),
        new Example(
            "Print the commands for a server that does not have sluice",
            "sluice realserver script 192.0.2.10"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    String action = line.matchedPositionalValue(0, "");
    List<Integer> silentPorts =
        line.hasMatchedOption(TcpResetDropRule.OPTION)
            ? ports(line.matchedOptionValue(TcpResetDropRule.OPTION, List.of()))
            : null;
    if (action.equals("script")) {
      if (line.hasMatchedOption("--tunnel") || line.hasMatchedOption("--root")) {
        throw CommandException.usage(
            "realserver script: --tunnel and --root are only for 'add' and 'remove'");
      }
      var vips = List.copyOf(vips(line.matchedPositionalValue(1, List.of())));
      context.terminal().out().print(RealServerSetupScript.of(vips, silentPorts));
      return ExitCode.OK;
    }
    if (!ACTIONS.contains(action)) {
      throw CommandException.usage(
          "realserver: expected 'add', 'remove' or 'script', not '" + action + "'");
    }
    List<InetAddress> vips = vips(line.matchedPositionalValue(1, List.of()));
    boolean tunnel = line.hasMatchedOption("--tunnel");
    Path root = root(line.matchedOptionValue("--root", "/"));
    boolean targetsThisHost = root.getParent() == null;
    boolean add = action.equals("add");
    RealServerBootInstaller persistence =
        targetsThisHost && !line.hasMatchedOption("--persist") ? null : persistence(root, context);
    if (persistence != null && add) {
      persistence.requireTrusted(System.getProperty("jdk.module.path", ""));
    }
    if (targetsThisHost) {
      configureHost(action, vips, tunnel, context);
      // The filter is installed after the VIP, so that a server without nft still serves clients.
      filterRefusals(vips, add ? silentPorts : List.of(), context);
    }
    if (persistence != null && add) {
      persistence.install(vips, tunnel, silentPorts);
    } else if (persistence != null) {
      persistence.uninstall(vips);
    }
    return ExitCode.OK;
  }

  private static Path root(String word) {
    Path root = OptionParsers.path("realserver --root", word);
    if (!Files.isDirectory(root)) {
      throw CommandException.failed(
          "realserver --root: " + root + " is not a directory; name the root of a mounted image");
    }
    return root;
  }

  /** Adds or removes the VIPs and their sysctls on the running host. */
  private static void configureHost(
      String action, List<InetAddress> vips, boolean tunnel, Context context) {
    try (var kernel = new LiveKernelSettings()) {
      var setup =
          new RealServerSetup(
              kernel, context.runtime().state(), text -> context.terminal().out().println(text));
      if (action.equals("add")) {
        setup.add(vips, tunnel);
      } else {
        setup.remove(vips);
      }
    }
  }

  /**
   * Sets the ports on which each VIP's TCP refusals are dropped. If {@code ports} is null, the
   * existing rules are only reported.
   */
  private static void filterRefusals(
      List<InetAddress> vips, @Nullable List<Integer> ports, Context context) {
    var filter =
        new TcpResetFilter(TcpResetFilter.installedNft(), context.terminal().out()::println);
    for (InetAddress vip : vips) {
      if (ports == null) {
        filter.show(vip);
      } else {
        filter.apply(new TcpResetDropRule(vip, ports));
      }
    }
  }

  private static List<Integer> ports(List<String> values) {
    List<Integer> ports = new ArrayList<>();
    if (values.equals(List.of("none"))) {
      return ports;
    }
    for (String word : String.join(",", values).split(",", -1)) {
      if (!word.matches("[1-9][0-9]{0,4}") || Integer.parseInt(word) > 65535) {
        throw CommandException.usage(
            "realserver %s: '%s' is not a TCP port; give numbers from 1 to 65535, as in 80,443, or only 'none'"
                .formatted(TcpResetDropRule.OPTION, word));
      }
      ports.add(Integer.valueOf(word));
    }
    return ports;
  }

  /** Returns the installer of the boot files that repeat this setup at each boot. */
  private static RealServerBootInstaller persistence(Path root, Context context) {
    return new RealServerBootInstaller(
        root,
        launcherCommand(context),
        System.getProperty("java.home"),
        text -> context.terminal().out().println(text));
  }

  /** Parses the VIPs and removes duplicates. An address may have the suffix /32 or /128. */
  static List<InetAddress> vips(List<String> words) {
    Set<InetAddress> vips = new LinkedHashSet<>();
    for (String word : words) {
      int slash = word.indexOf('/');
      String literal = slash < 0 ? word : word.substring(0, slash);
      InetAddress vip;
      try {
        vip = InetAddress.ofLiteral(literal);
      } catch (IllegalArgumentException e) {
        throw CommandException.usage("realserver: '" + word + "' is not an IPv4 or IPv6 address");
      }
      // Short forms are refused, because Java would read the typo 192.0.210 as 192.0.0.210.
      if (!literal.contains(":") && !Addresses.text(vip).equals(literal)) {
        throw CommandException.usage(
            "realserver: '"
                + word
                + "' is not an IPv4 address; write all four numbers, without leading zeros");
      }
      int full = vip.getAddress().length * 8;
      if (slash >= 0 && !word.substring(slash + 1).equals(String.valueOf(full))) {
        throw CommandException.usage(
            "realserver: '"
                + word
                + "': a hidden VIP is a single address, /"
                + full
                + "; leave the length out");
      }
      if (vip.isAnyLocalAddress() || vip.isMulticastAddress() || vip.isLoopbackAddress()) {
        throw CommandException.usage(
            "realserver: '" + word + "' is not an address that clients can connect to");
      }
      if (literal.indexOf('%') >= 0 || vip.isLinkLocalAddress()) {
        throw CommandException.usage(
            "realserver: '" + word + "' is link-local; a VIP needs an address that is routed");
      }
      vips.add(vip);
    }
    return List.copyOf(vips);
  }

  /** Returns the command with which a boot script starts this installation of sluice. */
  private static List<String> launcherCommand(Context context) {
    List<String> words = new ArrayList<>();
    String launcher = System.getProperty("sluice.launcher");
    if (launcher != null) {
      words.add(launcher);
    } else {
      words.addAll(ProcessCommandLine.withoutArguments());
    }
    if (context.runtimeExplicit()) {
      words.addAll(List.of("--runtime-dir", context.runtime().directory().toString()));
    }
    return words;
  }
}
