package dev.sluice.cli.init;

import dev.sluice.api.command.CommandException;
import dev.sluice.cli.command.OptionParsers;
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

/**
 * Collects and validates the values for {@code sluice init}, and returns them as a {@link
 * NewClusterTemplate}. Each value comes from its option, or else from a prompt on the terminal. An
 * invalid option is a usage error, while an invalid reply repeats the prompt. {@link InitCommand}
 * runs an instance once, on the main thread.
 */
final class InitWizard {
  private static final String NONE = "none";

  /** The names that are accepted as programs without asking for confirmation. */
  private static final Set<String> KNOWN_PROGRAMS = Set.of("nginx", "haproxy");

  private final ParseResult line;
  private final @Nullable Dialog dialog;
  private final List<InetAddress> usedAddresses = new ArrayList<>();

  /** Asks the operator questions on a terminal. */
  interface Dialog {
    /** Shows a prompt and returns the reply, or null at the end of the input. */
    @Nullable String prompt(String prompt);

    /** Asks a question whose default answer is no. */
    default boolean confirms(String question) {
      return String.valueOf(prompt(question + " [y/N]: ")).strip().matches("(?i)y(es)?");
    }
  }

  /**
   * Creates the wizard. If {@code dialog} is null, nothing is prompted for, and a missing required
   * option is an error.
   */
  InitWizard(ParseResult line, @Nullable Dialog dialog) {
    this.line = line;
    this.dialog = dialog;
  }

  NewClusterTemplate run() {
    boolean complete =
        Stream.of("--director", "--vip").allMatch(line::hasMatchedOption)
            && Stream.of("--server", "--program").anyMatch(line::hasMatchedOption);
    var directors =
        readValue(
            "--director",
            "Directors, highest priority first (lb1=192.0.2.11 lb2=192.0.2.12)",
            "",
            this::directors);
    var vip =
        readValue(
            "--vip",
            "Virtual address, unused so far (192.0.2.10)",
            "",
            words -> vip(requireSingle(words), directors));
    var ports =
        readValue(
            "--port",
            complete ? "" : "TCP ports",
            "80",
            words -> words.stream().map(word -> parseNumber(word, 65535)).distinct().toList());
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
        readValue(
            "--method",
            complete || !forwards
                ? ""
                : "Forwarding: DR (servers in this network), NAT, or FNAT (servers trust and limit all clients as one machine)",
            "DR",
            words -> method(requireSingle(words), backend.servers(), directors));
    int id = readValue("--router-id", "", "51", words -> parseNumber(requireSingle(words), 255));
    Path key =
        OptionParsers.path(
            "init --key", line.matchedOptionValue("--key", Cluster.DEFAULT_KEY.toString()));
    if (!key.toString().matches("[\\w./+-]+")) {
      throw CommandException.usage(
          "init: --key '" + key + "': use a path of letters, digits and . _ - only");
    }
    return new NewClusterTemplate(
        directors, vip, ports, backend.servers(), backend.program(), method, id, key);
  }

  /**
   * What serves the clients: real servers, a program on the directors, or nothing that sluice knows
   * of.
   */
  private record Backend(List<InetAddress> servers, @Nullable String program) {
    static final Backend VIP_ALONE = new Backend(List.of(), null);
  }

  private Backend backend(List<NewClusterTemplate.Director> directors, InetAddress vip) {
    if (line.hasMatchedOption("--program")) {
      return readValue("--program", "", "", words -> program(requireSingle(words)));
    }
    if (dialog == null && !line.hasMatchedOption("--server")) {
      return Backend.VIP_ALONE;
    }
    return readValue(
        "--server",
        "Servers (192.0.2.21 192.0.2.22), a program on the directors (nginx), or 'none' for a VIP"
            + " alone",
        "",
        words ->
            // Only a single word without a dot can name a program. A host name such as
            // web1.example.com is parsed as an address, and refused.
            !line.hasMatchedOption("--server")
                    && words.size() == 1
                    && words.getFirst().matches("[A-Za-z][\\w-]*")
                ? backendNamed(words.getFirst())
                : new Backend(
                    words.stream().map(word -> server(word, directors, vip)).toList(), null));
  }

  /**
   * Interprets a reply that is a name. An unknown name needs confirmation, because a reply such as
   * web1 is more likely a server's host name than a program.
   */
  private Backend backendNamed(String word) {
    String lowerCase = word.toLowerCase(Locale.ROOT);
    if (lowerCase.equals(NONE)) {
      return Backend.VIP_ALONE;
    }
    require(
        KNOWN_PROGRAMS.contains(lowerCase)
            || Objects.requireNonNull(dialog)
                .confirms(word + " is not an IP address. Is it a program on the directors?"),
        "give each server's IP address, not its name");
    return program(word);
  }

  private static Backend program(String name) {
    require(!name.matches("[0-9.]+"), "'" + name + "' is not a program; servers go with --server");
    require(
        name.matches("[A-Za-z0-9][\\w.-]{0,62}") && !name.startsWith("include"),
        "'" + name + "' is not a name such as nginx, of letters, digits and . _ -");
    return new Backend(List.of(), name);
  }

  private InetAddress server(
      String word, List<NewClusterTemplate.Director> directors, InetAddress vip) {
    InetAddress address = literal(word);
    require(!address.equals(vip), word + " is the VIP; give the server's own address");
    boolean isDirector = directors.stream().anyMatch(d -> d.address().equals(address));
    return registerAddress(address, word, isDirector ? 1 : 0);
  }

  private <T> T readValue(
      String option, String question, String defaultValue, Function<List<String>, T> parser) {
    Dialog activeDialog = line.hasMatchedOption(option) || question.isEmpty() ? null : dialog;
    String errorMessage = "";
    while (true) {
      String text =
          activeDialog == null
              ? String.join(" ", line.matchedOptionValue(option, List.of(defaultValue)))
              : activeDialog.prompt(
                  errorMessage
                      + question
                      + (defaultValue.isEmpty() ? "" : " [" + defaultValue + "]")
                      + ": ");
      if (text == null) {
        throw CommandException.failed("init: the input has ended, and nothing was written");
      }
      List<String> words =
          Pattern.compile("[\\h,;]+")
              .splitAsStream(text.isBlank() ? defaultValue : text.strip())
              .filter(word -> !word.isEmpty())
              .toList();
      int before = usedAddresses.size();
      try {
        require(
            !words.isEmpty(),
            dialog == null && !line.hasMatchedOption(option)
                ? "this option is required, because init asks questions only on a terminal and does not read answers from a pipe"
                : "a value is required");
        return parser.apply(words);
      } catch (IllegalArgumentException e) {
        if (activeDialog == null) {
          throw CommandException.usage(
              "init: " + option + ": " + e.getMessage() + " ('sluice help init' has an example)");
        }
        usedAddresses.subList(before, usedAddresses.size()).clear();
        errorMessage = e.getMessage() + "\n";
      }
    }
  }

  private List<NewClusterTemplate.Director> directors(List<String> words) {
    List<NewClusterTemplate.Director> all = new ArrayList<>();
    for (String word : words) {
      int at = word.indexOf('=');
      String name = at < 0 ? "lb" + (all.size() + 1) : word.substring(0, at);
      require(
          Cluster.Director.isValidName(name),
          "'" + name + "' is not a name of letters, digits and . _ -");
      require(all.stream().noneMatch(d -> d.name().equals(name)), name + " is given twice");
      all.add(new NewClusterTemplate.Director(name, address(word.substring(at + 1))));
    }
    require(all.size() > 1, "name at least two directors");
    return all;
  }

  private NewClusterTemplate.Vip vip(String word, List<NewClusterTemplate.Director> directors) {
    String[] parts = word.split("/", 2);
    for (NewClusterTemplate.Director director : directors) {
      require(
          !director.address().equals(literal(parts[0])),
          parts[0]
              + " is the address of the director "
              + director.name()
              + "; the VIP must be an address that no machine has yet");
    }
    InetAddress address = address(parts[0]);
    int bits = address.getAddress().length * Byte.SIZE;
    return new NewClusterTemplate.Vip(
        address,
        parts.length > 1
            ? parseNumber(parts[1], bits)
            : localPrefix(address, directors).orElse(bits));
  }

  /** Returns the prefix length of this director's subnet, if the address is in that subnet. */
  static Optional<Integer> localPrefix(
      InetAddress vip, List<NewClusterTemplate.Director> directors) {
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
    return registerAddress(literal(word), word, 0);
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
    // Reject abbreviated IPv4 addresses: Java would read 192.0.2 as 192.0.0.2.
    require(address instanceof Inet6Address || Addresses.text(address).equals(word), expected);
    require(
        !(address.isAnyLocalAddress()
            || address.isMulticastAddress()
            || address.isLoopbackAddress()
            || address.isLinkLocalAddress()),
        word + " is not an address that other machines can route to");
    return address;
  }

  /**
   * Records an address, and rejects duplicates and mixed IP versions. {@code otherRoles} is the
   * number of earlier uses that are allowed, which is 1 for a server that is also a director.
   */
  private InetAddress registerAddress(InetAddress address, String word, int otherRoles) {
    require(Collections.frequency(usedAddresses, address) <= otherRoles, word + " is given twice");
    require(
        usedAddresses.isEmpty()
            || Addresses.family(usedAddresses.getFirst()) == Addresses.family(address),
        word + ": use only IPv4 or only IPv6 addresses");
    usedAddresses.add(address);
    return address;
  }

  private static NewClusterTemplate.Method method(
      String word, List<InetAddress> servers, List<NewClusterTemplate.Director> directors) {
    NewClusterTemplate.Method method = method(word);
    require(
        method != NewClusterTemplate.Method.NAT
            || directors.stream().noneMatch(director -> servers.contains(director.address())),
        "NAT does not work when a director is also a server, because a backup would answer the"
            + " clients directly; use DR");
    return method;
  }

  private static NewClusterTemplate.Method method(String word) {
    return Stream.of(NewClusterTemplate.Method.values())
        .filter(m -> m.name().equalsIgnoreCase(word))
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException("'" + word + "' is not DR, NAT or FNAT"));
  }

  private static int parseNumber(String word, int max) {
    require(
        word.matches("[1-9][0-9]{0,5}") && Integer.parseInt(word) <= max,
        "'" + word + "' is not a number from 1 to " + max);
    return Integer.parseInt(word);
  }

  private static String requireSingle(List<String> words) {
    require(words.size() == 1, "give only one value");
    return words.getFirst();
  }

  private static void require(boolean condition, String errorMessage) {
    if (!condition) {
      throw new IllegalArgumentException(errorMessage);
    }
  }
}
