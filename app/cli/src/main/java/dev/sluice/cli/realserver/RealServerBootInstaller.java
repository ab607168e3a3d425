package dev.sluice.cli.realserver;

import dev.sluice.api.command.CommandException;
import dev.sluice.linux.Addresses;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code sluice realserver add --persist}, which makes a real server's VIPs survive a
 * reboot. It writes one systemd unit for each VIP, or an ifupdown hook on a system without systemd.
 * Both run {@code sluice realserver add} again at boot. {@link RealServerCommand} calls this class.
 */
public final class RealServerBootInstaller {
  private static final String HEADER_COMMENT =
      "# Written by 'sluice realserver add --persist'; 'realserver remove --persist' removes it.";

  private final Path root;
  private final List<String> sluice;
  private final String javaHome;
  private final Consumer<String> report;

  /**
   * Creates an installer without writing anything.
   *
   * @param root the root of the file system to write to, which is {@code /} except for tests and
   *     mounted images
   * @param sluice the command that starts sluice: an absolute path, and the options that precede
   *     the subcommand
   * @param javaHome the JDK to run sluice with, because a boot script does not have the user's
   *     environment
   * @param report receives a message about each file
   */
  public RealServerBootInstaller(
      Path root, List<String> sluice, String javaHome, Consumer<String> report) {
    this.root = root;
    this.sluice = List.copyOf(sluice);
    this.javaHome = javaHome;
    this.report = report;
  }

  /**
   * Refuses an installation of sluice that root must not run at boot. Call this before anything is
   * changed.
   *
   * @param modulePath the JVM's module path
   */
  public void requireTrusted(String modulePath) {
    InstallationTrustCheck.requireTrusted(
        root, Path.of(sluice.getFirst()), Path.of(javaHome), modulePath);
  }

  /**
   * Writes the boot files, unless they already have the same content.
   *
   * @param silentPorts the ports whose TCP refusals are dropped, or null to keep the ports of the
   *     existing files
   */
  public void install(List<InetAddress> vips, boolean tunnel, @Nullable List<Integer> silentPorts) {
    refuseLinksOutsideRoot();
    for (InetAddress vip : vips) {
      var rule = new TcpResetDropRule(vip, silentPorts == null ? persistedPorts(vip) : silentPorts);
      List<String> add = command("add", vip);
      if (tunnel) {
        add.add("--tunnel");
      }
      if (!rule.ports().isEmpty()) {
        add.addAll(List.of(TcpResetDropRule.OPTION, rule.portList(",")));
      }
      if (Files.isDirectory(systemd())) {
        write(unit(vip), unitText(vip, add), "rw-r--r--");
        link(enablingLink(vip), Path.of("..", name(vip) + ".service"));
      } else if (Files.isDirectory(hooks())) {
        write(hook(vip), hookText(add), "rwxr-xr-x");
      } else {
        throw CommandException.failed(
            "realserver --persist: neither "
                + systemd()
                + " nor "
                + hooks()
                + " exists, so nothing would run it at boot; call '"
                + String.join(" ", add)
                + "' from your own start-up script");
      }
    }
  }

  private List<Integer> persistedPorts(InetAddress vip) {
    Path file = Files.isDirectory(systemd()) ? unit(vip) : hook(vip);
    try {
      return Files.exists(file)
          ? TcpResetDropRule.persistedPorts(Files.readString(file))
          : List.of();
    } catch (IOException e) {
      throw failure("read", file, e);
    }
  }

  /**
   * Removes the systemd units and ifupdown hooks that {@link #install} has written for the VIPs.
   */
  public void uninstall(List<InetAddress> vips) {
    refuseLinksOutsideRoot();
    for (InetAddress vip : vips) {
      for (Path file : List.of(enablingLink(vip), unit(vip), hook(vip))) {
        try {
          if (Files.deleteIfExists(file)) {
            report.accept(file + ": removed");
          }
        } catch (IOException e) {
          throw failure("remove", file, e);
        }
      }
    }
  }

  /**
   * Refuses folders that lead outside {@code root}. In a mounted image, an absolute symbolic link
   * points into the host that works on the image.
   */
  private void refuseLinksOutsideRoot() {
    for (Path folder : List.of(systemd(), wantsDirectory(), hooks())) {
      try {
        if (Files.exists(folder) && !folder.toRealPath().startsWith(root.toRealPath())) {
          throw CommandException.failed(
              "realserver --root: "
                  + folder
                  + " is a link that points outside "
                  + root
                  + ", to "
                  + folder.toRealPath()
                  + "; run the command inside the image (chroot) instead");
        }
      } catch (IOException e) {
        throw failure("read", folder, e);
      }
    }
  }

  private Path systemd() {
    return root.resolve("etc/systemd/system");
  }

  private Path wantsDirectory() {
    return systemd().resolve("multi-user.target.wants");
  }

  private Path hooks() {
    return root.resolve("etc/network/if-up.d");
  }

  private Path unit(InetAddress vip) {
    return systemd().resolve(name(vip) + ".service");
  }

  private Path enablingLink(InetAddress vip) {
    return wantsDirectory().resolve(name(vip) + ".service");
  }

  private Path hook(InetAddress vip) {
    return hooks().resolve(name(vip));
  }

  /**
   * Returns the base name of a VIP's unit or hook. It has no dots or colons, because run-parts
   * skips names with characters other than letters, digits, '-' and '_'.
   */
  private static String name(InetAddress vip) {
    return "sluice-realserver-"
        + Addresses.uncompressedText(vip).toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]", "-");
  }

  private List<String> command(String action, InetAddress vip) {
    List<String> words = new ArrayList<>(sluice);
    words.addAll(List.of("realserver", action, Addresses.text(vip)));
    return words;
  }

  /**
   * Returns the systemd unit for a VIP. It disables the default dependencies, because together with
   * those of cloud-init they would form a cycle at boot.
   */
  private String unitText(InetAddress vip, List<String> add) {
    // nftables.service flushes all rules when it starts or reloads, so a unit that installs a rule
    // must run after it and reload with it.
    boolean filters = add.contains(TcpResetDropRule.OPTION);
    return """
    %s
    [Unit]
    Description=Hold %s on lo, hidden from ARP (sluice real server)
    DefaultDependencies=no
    After=local-fs.target systemd-sysctl.service
    Wants=network-pre.target
    Before=network-pre.target shutdown.target
    Conflicts=shutdown.target
    %s
    [Service]
    Type=oneshot
    RemainAfterExit=yes
    Environment=%s
    ExecStart=%s
    %sExecStop=%s

    [Install]
    WantedBy=multi-user.target
    """
        .formatted(
            HEADER_COMMENT,
            Addresses.text(vip),
            filters ? "After=nftables.service\nReloadPropagatedFrom=nftables.service\n" : "",
            systemdQuoted("JAVA_HOME=" + javaHome),
            systemdLine(add),
            filters ? "ExecReload=" + systemdLine(add) + "\n" : "",
            systemdLine(command("remove", vip)));
  }

  private String hookText(List<String> add) {
    List<String> words = add.stream().map(RealServerBootInstaller::shellQuoted).toList();
    return """
    #!/bin/sh
    %s
    [ "$IFACE" = lo ] || exit 0
    JAVA_HOME=%s
    export JAVA_HOME
    exec %s
    """
        .formatted(HEADER_COMMENT, shellQuoted(javaHome), String.join(" ", words));
  }

  private static String systemdLine(List<String> words) {
    return String.join(" ", words.stream().map(RealServerBootInstaller::systemdQuoted).toList());
  }

  /**
   * Quotes an argument by the rules of systemd.service(5): backslashes and quotes are escaped, and
   * % and $ are doubled.
   */
  private static String systemdQuoted(String word) {
    String escaped =
        word.replace("\\", "\\\\").replace("\"", "\\\"").replace("%", "%%").replace("$", "$$");
    return needsNoQuoting(word) ? word : "\"" + escaped + "\"";
  }

  private static String shellQuoted(String word) {
    return needsNoQuoting(word) ? word : "'" + word.replace("'", "'\\''") + "'";
  }

  private static boolean needsNoQuoting(String word) {
    return word.matches("[A-Za-z0-9_./:=@,+-]+");
  }

  private void write(Path file, String text, String mode) {
    try {
      if (Files.exists(file) && Files.readString(file).equals(text)) {
        report.accept(file + ": was there");
        return;
      }
      Files.writeString(file, text);
      Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(mode));
      report.accept(file + ": written");
    } catch (IOException e) {
      throw failure("write", file, e);
    }
  }

  private void link(Path link, Path target) {
    try {
      Files.createDirectories(wantsDirectory());
      if (!Files.isSymbolicLink(link)) {
        Files.createSymbolicLink(link, target);
        report.accept(link + ": enabled at boot");
      }
    } catch (IOException e) {
      throw failure("write", link, e);
    }
  }

  private static CommandException failure(String what, Path file, IOException e) {
    return CommandException.failed(
        "realserver --persist: cannot "
            + what
            + " "
            + file
            + " ("
            + e.getClass().getSimpleName()
            + "); run as root");
  }
}
