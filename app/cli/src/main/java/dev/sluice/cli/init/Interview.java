package dev.sluice.cli.init;

import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.RunSettings;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.linux.Addresses;
import java.math.BigInteger;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ParseResult;

/** Takes the facts of a new cluster from options, and asks for those that are missing. */
final class Interview {
  private static final String NONE = "none";

  /** These names are taken for programs without a question. */
  private static final Set<String> KNOWN_PROGRAMS = Set.of("nginx", "haproxy");

  private final ParseResult line;
  private final @Nullable Dialog dialog;
  private final List<InetAddress> used = new ArrayList<>();

  /** A person at a terminal. */
  interface Dialog {
    /** The answer; null: the input has ended. */
    @Nullable String ask(String prompt);

    /** Asks a question whose default answer is no. */
    default boolean confirms(String question) {
      return String.valueOf(ask(question + " [y/N]: ")).strip().matches("(?i)y(es)?");
    }
  }

  /** Without a dialog, a missing option is an error. */
  Interview(ParseResult line, @Nullable Dialog dialog) {
    this.line = line;
    this.dialog = dialog;
  }

  NewCluster run() {
    boolean complete =
        Stream.of("--director", "--vip").allMatch(line::hasMatchedOption)
            && Stream.of("--server", "--program").anyMatch(line::hasMatchedOption);
    var directors =
        value(
            "--director",
            "Directors, highest priority first (lb1=192.0.2.11 lb2=192.0.2.12)",
            "",
            this::directors);
    var vip =
        value(
            "--vip",
            "Virtual address, unused so far (192.0.2.10)",
            "",
            words -> vip(one(words), directors));
    var ports =
        value(
            "--port",
            complete ? "" : "TCP ports",
            "80",
            words -> words.stream().map(word -> number(word, 65535)).distinct().toList());
    Backend backend = backend(directors, vip.address());
    boolean forwards = !backend.servers().isEmpty();
    for (String option : List.of("--port", "--method")) {
      if (backend.equals(Backend.VIP_ALONE) && line.hasMatchedOption(option)) {
        throw CommandException.usage(
            "init: "
                + option
                + " has no effect on a VIP alone: name the servers with --server, or a program on"
                + " the directors with --program, or leave "
                + option
                + " out");
      }
    }
    for (String option : List.of("--server", "--method")) {
      if (backend.program() != null && line.hasMatchedOption(option)) {
        throw CommandException.usage(
            "init: "
                + option
                + " cannot be combined with a program: "
                + backend.program()
                + " gets the clients itself, and its own configuration names its servers");
      }
    }
    var method =
        value(
            "--method",
            complete || !forwards
                ? ""
                : "Forwarding: DR (servers in this network), NAT, or FNAT (servers trust and limit all clients as one neighbor)",
            "DR",
            words -> method(one(words), backend.servers(), directors));
    int id = value("--router-id", "", "51", words -> number(one(words), 255));
    Path key =
        RunSettings.path(
            "init --key", line.matchedOptionValue("--key", Cluster.DEFAULT_KEY.toString()));
    if (!key.toString().matches("[\\w./+-]+")) {
      throw CommandException.usage(
          "init: --key '" + key + "': use a path of letters, digits and . _ - only");
    }
    return new NewCluster(
        directors, vip, ports, backend.servers(), backend.program(), method, id, key);
  }

  /** Who serves the clients: servers, a program on the directors, or nothing that sluice knows. */
  private record Backend(List<InetAddress> servers, @Nullable String program) {
    static final Backend VIP_ALONE = new Backend(List.of(), null);
  }

  private Backend backend(List<NewCluster.Director> directors, InetAddress vip) {
    if (line.hasMatchedOption("--program")) {
      return value("--program", "", "", words -> program(one(words)));
    }
    if (dialog == null && !line.hasMatchedOption("--server")) {
      return Backend.VIP_ALONE;
    }
    return value(
        "--server",
        "Servers (192.0.2.21 192.0.2.22), a program on the directors (nginx), or 'none' for a VIP"
            + " alone",
        "",
        words ->
            // A host name of a server is no program, so a word with a dot is refused as an address.
            !line.hasMatchedOption("--server")
                    && words.size() == 1
                    && words.getFirst().matches("[A-Za-z][\\w-]*")
                ? backendNamed(words.getFirst())
                : new Backend(
                    words.stream().map(word -> server(word, directors, vip)).toList(), null));
  }

  /** An answer such as web1 is more likely a server's host name than a program. */
  private Backend backendNamed(String word) {
    String lowerCase = word.toLowerCase(Locale.ROOT);
    if (lowerCase.equals(NONE)) {
      return Backend.VIP_ALONE;
    }
    demand(
        KNOWN_PROGRAMS.contains(lowerCase)
            || Objects.requireNonNull(dialog)
                .confirms(word + " is not an IP address. Is it a program on the directors?"),
        "give each server's IP address, not its name");
    return program(word);
  }

  private static Backend program(String name) {
    demand(!name.matches("[0-9.]+"), "'" + name + "' is not a program; servers go with --server");
    demand(
        name.matches("[A-Za-z0-9][\\w.-]{0,62}") && !name.startsWith("include"),
        "'" + name + "' is not a name such as nginx, of letters, digits and . _ -");
    return new Backend(List.of(), name);
  }

  private InetAddress server(String word, List<NewCluster.Director> directors, InetAddress vip) {
    InetAddress address = literal(word);
    demand(!address.equals(vip), word + " is the VIP; give the server's own address");
    boolean isDirector = directors.stream().anyMatch(d -> d.address().equals(address));
    return use(address, word, isDirector ? 1 : 0);
  }

  private <T> T value(
      String option, String question, String usual, Function<List<String>, T> parser) {
    Dialog person = line.hasMatchedOption(option) || question.isEmpty() ? null : dialog;
    String complaint = "";
    while (true) {
      String text =
          person == null
              ? String.join(" ", line.matchedOptionValue(option, List.of(usual)))
              : person.ask(
                  complaint + question + (usual.isEmpty() ? "" : " [" + usual + "]") + ": ");
      if (text == null) {
        throw CommandException.failed("init: the input has ended, and nothing was written");
      }
      List<String> words =
          Pattern.compile("[\\h,;]+")
              .splitAsStream(text.isBlank() ? usual : text.strip())
              .filter(word -> !word.isEmpty())
              .toList();
      int before = used.size();
      try {
        demand(
            !words.isEmpty(),
            dialog == null && !line.hasMatchedOption(option)
                ? "this option is required, because init asks questions only on a terminal and does not read answers from a pipe"
                : "a value is required");
        return parser.apply(words);
      } catch (IllegalArgumentException e) {
        if (person == null) {
          throw CommandException.usage(
              "init: " + option + ": " + e.getMessage() + " ('sluice help init' has an example)");
        }
        used.subList(before, used.size()).clear();
        complaint = e.getMessage() + "\n";
      }
    }
  }

  private List<NewCluster.Director> directors(List<String> words) {
    List<NewCluster.Director> all = new ArrayList<>();
    for (String word : words) {
      int at = word.indexOf('=');
      String name = at < 0 ? "lb" + (all.size() + 1) : word.substring(0, at);
      demand(
          Cluster.Director.isValidName(name),
          "'" + name + "' is not a name of letters, digits and . _ -");
      demand(all.stream().noneMatch(d -> d.name().equals(name)), name + " is given twice");
      all.add(new NewCluster.Director(name, address(word.substring(at + 1))));
    }
    demand(all.size() > 1, "name at least two directors");
    return all;
  }

  private NewCluster.Vip vip(String word, List<NewCluster.Director> directors) {
    String[] parts = word.split("/", 2);
    for (NewCluster.Director director : directors) {
      demand(
          !director.address().equals(literal(parts[0])),
          parts[0]
              + " is the address of the director "
              + director.name()
              + "; the VIP must be an address that no machine has yet");
    }
    InetAddress address = address(parts[0]);
    int bits = address.getAddress().length * Byte.SIZE;
    return new NewCluster.Vip(
        address,
        parts.length > 1 ? number(parts[1], bits) : localPrefix(address, directors).orElse(bits));
  }

  /** That of this director's network, if the address is in it. */
  static Optional<Integer> localPrefix(InetAddress vip, List<NewCluster.Director> directors) {
    var wanted = new BigInteger(1, vip.getAddress());
    int bits = vip.getAddress().length * Byte.SIZE;
    try {
      return NetworkInterface.networkInterfaces()
          .flatMap(device -> device.getInterfaceAddresses().stream())
          .filter(own -> directors.stream().anyMatch(d -> d.address().equals(own.getAddress())))
          .filter(own ->
              wanted.xor(new BigInteger(1, own.getAddress().getAddress())).bitLength()
                  <= bits - own.getNetworkPrefixLength())
          .map(own -> (int) own.getNetworkPrefixLength())
          .findFirst();
    } catch (SocketException _) {
      return Optional.empty();
    }
  }

  private InetAddress address(String word) {
    return use(literal(word), word, 0);
  }

  private static InetAddress literal(String word) {
    String expected = "'" + word + "' is not an IPv4 or IPv6 address";
    InetAddress address;
    try {
      address = InetAddress.ofLiteral(word);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          expected
              + (word.matches("[A-Za-z][\\w.-]*")
                  ? "; use an IP address, not a host name"
                  : "; give it without a port or a prefix length"),
          e);
    }
    // Java reads 192.0.2 as 192.0.0.2.
    demand(address instanceof Inet6Address || Addresses.text(address).equals(word), expected);
    demand(
        !(address.isAnyLocalAddress()
            || address.isMulticastAddress()
            || address.isLoopbackAddress()
            || address.isLinkLocalAddress()),
        word + " is not an address that other machines can route to");
    return address;
  }

  /** Records an address, which may have been given {@code otherRoles} times before. */
  private InetAddress use(InetAddress address, String word, int otherRoles) {
    demand(Collections.frequency(used, address) <= otherRoles, word + " is given twice");
    demand(
        used.isEmpty() || Addresses.family(used.getFirst()) == Addresses.family(address),
        word + ": use only IPv4 or only IPv6 addresses");
    used.add(address);
    return address;
  }

  private static NewCluster.Method method(
      String word, List<InetAddress> servers, List<NewCluster.Director> directors) {
    NewCluster.Method method = method(word);
    demand(
        method != NewCluster.Method.NAT
            || directors.stream().noneMatch(director -> servers.contains(director.address())),
        "NAT does not work when a director is also a server, because a backup would answer the"
            + " clients directly; use DR");
    return method;
  }

  private static NewCluster.Method method(String word) {
    return Stream.of(NewCluster.Method.values())
        .filter(m -> m.name().equalsIgnoreCase(word))
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException("'" + word + "' is not DR, NAT or FNAT"));
  }

  private static int number(String word, int most) {
    demand(
        word.matches("[1-9][0-9]{0,5}") && Integer.parseInt(word) <= most,
        "'" + word + "' is not a number from 1 to " + most);
    return Integer.parseInt(word);
  }

  private static String one(List<String> words) {
    demand(words.size() == 1, "give only one value");
    return words.getFirst();
  }

  private static void demand(boolean condition, String complaint) {
    if (!condition) {
      throw new IllegalArgumentException(complaint);
    }
  }
}
