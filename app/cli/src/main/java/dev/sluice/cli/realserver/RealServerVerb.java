package dev.sluice.cli.realserver;

import dev.sluice.api.ExitCode;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.OwnCommandLine;
import dev.sluice.cli.command.RunSettings;
import dev.sluice.cli.command.Verb;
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
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParseResult;

/** {@code sluice realserver add|remove VIP…}. */
public final class RealServerVerb implements Verb {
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
    spec.addPositional(
        PositionalParamSpec.builder()
            .index("0")
            .arity("1")
            .required(true)
            .paramLabel(String.join("|", ACTIONS))
            .completionCandidates(ACTIONS)
            .type(String.class)
            .description("add the VIP, remove it, or print a setup script")
            .build());
    spec.addPositional(
        PositionalParamSpec.builder()
            .index("1..*")
            .arity("1..*")
            .required(true)
            .paramLabel("VIP")
            .type(List.class)
            .auxiliaryTypes(String.class)
            .description("IPv4 or IPv6 addresses")
            .build());
    flag(spec, "--tunnel", "also accept tunnelled packets (lb_kind TUN) on tunl0 and ip6tnl0");
    spec.addOption(
        OptionSpec.builder(RefusalRule.OPTION)
            .paramLabel("PORT")
            .type(List.class)
            .auxiliaryTypes(String.class)
            .description(
                "drop the TCP resets that this server sends while nothing listens on these"
                    + " ports (such as 80,443), so that redispatch can send the clients to another"
                    + " server; needs nft. The list replaces the previous list, and 'none' removes"
                    + " only this rule")
            .build());
    flag(
        spec,
        "--persist",
        "repeat the setup at every boot, with a systemd unit or an ifupdown hook");
    spec.addOption(
        OptionSpec.builder("--root")
            .paramLabel("DIR")
            .type(String.class)
            .description(
                "write only the files of --persist, into the image mounted at DIR; this"
                    + " machine is not changed")
            .build());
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

  private static void flag(CommandSpec spec, String name, String description) {
    spec.addOption(OptionSpec.builder(name).type(boolean.class).description(description).build());
  }

  @Override
  public int run(ParseResult line, Context context) {
    String action = line.matchedPositionalValue(0, "");
    List<Integer> silentPorts =
        line.hasMatchedOption(RefusalRule.OPTION)
            ? ports(line.matchedOptionValue(RefusalRule.OPTION, List.of()))
            : null;
    if (action.equals("script")) {
      if (line.hasMatchedOption("--tunnel") || line.hasMatchedOption("--root")) {
        throw CommandException.usage(
            "realserver script: --tunnel and --root are only for 'add' and 'remove'");
      }
      vips(line.matchedPositionalValue(1, List.of()))
          .forEach(vip -> context.terminal().out().print(ServerScript.of(vip, silentPorts)));
      return ExitCode.OK;
    }
    if (!ACTIONS.contains(action)) {
      throw CommandException.usage(
          "realserver: expected 'add', 'remove' or 'script', not '" + action + "'");
    }
    List<InetAddress> vips = vips(line.matchedPositionalValue(1, List.of()));
    boolean tunnel = line.hasMatchedOption("--tunnel");
    Path root = root(line.matchedOptionValue("--root", "/"));
    boolean here = root.getParent() == null;
    boolean add = action.equals("add");
    Persistence persistence =
        here && !line.hasMatchedOption("--persist") ? null : persistence(root, context);
    if (persistence != null && add) {
      persistence.demandTrusted(System.getProperty("jdk.module.path", ""));
    }
    if (here) {
      change(action, vips, tunnel, context);
      // After the address, so that a server without nft still serves.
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
    Path root = RunSettings.path("realserver --root", word);
    if (!Files.isDirectory(root)) {
      throw CommandException.failed(
          "realserver --root: " + root + " is not a directory; name the root of a mounted image");
    }
    return root;
  }

  /** Addresses and settings of the machine that runs. */
  private static void change(
      String action, List<InetAddress> vips, boolean tunnel, Context context) {
    try (var machine = new LiveKernelSettings()) {
      var setup =
          new RealServerSetup(
              machine, context.runtime().state(), text -> context.terminal().out().println(text));
      if (action.equals("add")) {
        setup.add(vips, tunnel);
      } else {
        setup.remove(vips);
      }
    }
  }

  /** Without a list of ports, the rules stay as they are. */
  private static void filterRefusals(
      List<InetAddress> vips, @Nullable List<Integer> ports, Context context) {
    var filter = new RefusalFilter(RefusalFilter.installedNft(), context.terminal().out()::println);
    for (InetAddress vip : vips) {
      if (ports == null) {
        filter.show(vip);
      } else {
        filter.apply(new RefusalRule(vip, ports));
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
                .formatted(RefusalRule.OPTION, word));
      }
      ports.add(Integer.valueOf(word));
    }
    return ports;
  }

  /** The command that does this again at each boot. */
  private static Persistence persistence(Path root, Context context) {
    return new Persistence(
        root,
        sluice(context),
        System.getProperty("java.home"),
        text -> context.terminal().out().println(text));
  }

  /** The addresses, each once; a full-length prefix may be written. */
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
      // Java reads 192.0.210 as 192.0.0.210.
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

  /** The command that a boot script calls to get here again. */
  private static List<String> sluice(Context context) {
    List<String> words = new ArrayList<>();
    String launcher = System.getProperty("sluice.launcher");
    if (launcher != null) {
      words.add(launcher);
    } else {
      words.addAll(OwnCommandLine.withoutArguments());
    }
    if (context.runtimeAsked()) {
      words.addAll(List.of("--runtime-dir", context.runtime().directory().toString()));
    }
    return words;
  }
}
