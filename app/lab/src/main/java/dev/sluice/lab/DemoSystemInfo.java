package dev.sluice.lab;

import dev.sluice.linux.Addresses;
import java.io.IOException;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Describes the computer that a demo runs on, for the JSON {@link DemoReport}: its distribution,
 * kernel, load and SELinux mode. The report must not identify the computer, so this class also
 * removes host names, addresses and paths from messages.
 */
final class DemoSystemInfo {
  private static final String UNKNOWN = "unknown";
  private static final Pattern PATH = Pattern.compile("(?<![\\w/])/[^\\s:,;'\")]+");

  /** Matches IPv6, MAC and IPv4 addresses. */
  private static final Pattern ADDRESS =
      Pattern.compile(
          "(?:\\p{XDigit}{0,4}:){2,}[\\p{XDigit}.]*\\p{XDigit}|\\d{1,3}(?:\\.\\d{1,3}){3}");

  private final Path root;
  private final List<String> identifiers = new ArrayList<>();

  /**
   * Reads the machine's description from its files.
   *
   * @param root the directory that contains {@code etc}, {@code proc} and {@code sys}
   * @param addresses the machine's own IP addresses
   */
  DemoSystemInfo(Path root, List<String> addresses) {
    this.root = root;
    identifiers.addAll(addresses);
    for (String file : List.of("proc/sys/kernel/hostname", "etc/hostname")) {
      String name = read(file);
      identifiers.add(name);
      identifiers.add(name.split("\\.", 2)[0]);
    }
    identifiers.removeIf(String::isEmpty);
    identifiers.sort(Comparator.comparingInt(String::length).reversed());
  }

  /** Returns the description of this machine. */
  static DemoSystemInfo local() {
    List<String> addresses;
    try {
      addresses =
          NetworkInterface.networkInterfaces()
              .flatMap(NetworkInterface::inetAddresses)
              .map(Addresses::text)
              .toList();
    } catch (SocketException _) {
      addresses = List.of(); // No interface has an address.
    }
    return new DemoSystemInfo(Path.of("/"), addresses);
  }

  /**
   * Returns {@code ID} and {@code VERSION_ID} of os-release(5), such as "rhel 9.4". The other
   * fields are free text, which a site's image may have changed.
   */
  String distribution() {
    String release = read("etc/os-release");
    if (release.isEmpty()) {
      release = read("usr/lib/os-release");
    }
    String name = (field(release, "ID") + " " + field(release, "VERSION_ID")).strip();
    return name.isEmpty() ? UNKNOWN : name;
  }

  /**
   * Returns the kernel's release, as {@code uname -r} prints it. A locally built kernel may have
   * the host name in its release. The longer /proc/version always names the build host.
   */
  String kernel() {
    String release = read("proc/sys/kernel/osrelease");
    return release.isEmpty() ? UNKNOWN : withoutIdentifiers(release);
  }

  /** Returns the load average of the last minute, or null if the kernel does not report it. */
  @Nullable Double loadAverage() {
    try {
      return Double.valueOf(read("proc/loadavg").split(" ", 2)[0]);
    } catch (NumberFormatException _) {
      return null;
    }
  }

  /** Returns enforcing, permissive or disabled. */
  String selinux() {
    return switch (read("sys/fs/selinux/enforce")) {
      case "1" -> "enforcing";
      case "0" -> "permissive";
      default -> "disabled";
    };
  }

  /** Removes the host name, all addresses, and all paths, which may contain a user's name. */
  String redact(String message) {
    String text = PATH.matcher(message).replaceAll("[path]");
    return withoutIdentifiers(ADDRESS.matcher(text).replaceAll("[address]"));
  }

  private String withoutIdentifiers(String text) {
    if (identifiers.isEmpty()) {
      return text;
    }
    String any = String.join("|", identifiers.stream().map(Pattern::quote).toList());
    return text.replaceAll("(?i)(?<![a-z])(?:" + any + ")(?![a-z])", "[host]");
  }

  private static String field(String release, String name) {
    return release
        .lines()
        .filter(line -> line.startsWith(name + "="))
        .map(line -> line.substring(name.length() + 1).replaceAll("[\"']", ""))
        .findFirst()
        .orElse("");
  }

  private String read(String file) {
    try {
      return Files.readString(root.resolve(file)).strip();
    } catch (IOException _) {
      return "";
    }
  }
}
