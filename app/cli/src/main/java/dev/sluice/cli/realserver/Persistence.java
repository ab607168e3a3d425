package dev.sluice.cli.realserver;

import dev.sluice.cli.command.CommandException;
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
 * Lets a real server's VIPs survive a reboot: a systemd unit per VIP, or where there is no systemd
 * a hook of ifupdown. Both run the same command again.
 */
public final class Persistence {
  private static final String NOTE =
      "# Written by 'sluice realserver add --persist'; 'realserver remove --persist' removes it.";

  private final Path root;
  private final List<String> sluice;
  private final String javaHome;
  private final Consumer<String> report;

  /**
   * @param root the file system to write in; {@code /} but for tests and images
   * @param sluice the command, absolute, with options that precede the verb
   * @param javaHome the JDK to run it with: a boot script has no user's environment
   * @param report gets a line about each file
   */
  public Persistence(Path root, List<String> sluice, String javaHome, Consumer<String> report) {
    this.root = root;
    this.sluice = List.copyOf(sluice);
    this.javaHome = javaHome;
    this.report = report;
  }

  /**
   * Refuses what root must not run at each boot. To be asked before anything is changed.
   *
   * @param modulePath of the JVM
   */
  public void demandTrusted(String modulePath) {
    BootFiles.demandTrusted(root, Path.of(sluice.getFirst()), Path.of(javaHome), modulePath);
  }

  /**
   * Writes the files; the same files again are no change.
   *
   * @param silentPorts the ports whose refusals are dropped; null: those that the files have
   */
  public void install(List<InetAddress> vips, boolean tunnel, @Nullable List<Integer> silentPorts) {
    refuseWayOut();
    for (InetAddress vip : vips) {
      var rule = new RefusalRule(vip, silentPorts == null ? persistedPorts(vip) : silentPorts);
      List<String> add = command("add", vip);
      if (tunnel) {
        add.add("--tunnel");
      }
      if (!rule.ports().isEmpty()) {
        add.addAll(List.of(RefusalRule.OPTION, rule.portList(",")));
      }
      if (Files.isDirectory(systemd())) {
        write(unit(vip), unitText(vip, add), "rw-r--r--");
        link(wanted(vip), Path.of("..", name(vip) + ".service"));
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
      return Files.exists(file) ? RefusalRule.persistedPorts(Files.readString(file)) : List.of();
    } catch (IOException e) {
      throw failure("read", file, e);
    }
  }

  /** Removes what {@link #install} wrote, whichever it was. */
  public void uninstall(List<InetAddress> vips) {
    refuseWayOut();
    for (InetAddress vip : vips) {
      for (Path file : List.of(wanted(vip), unit(vip), hook(vip))) {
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

  /** In an image an absolute symbolic link leads into the machine that works on it. */
  private void refuseWayOut() {
    for (Path folder : List.of(systemd(), wants(), hooks())) {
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

  private Path wants() {
    return systemd().resolve("multi-user.target.wants");
  }

  private Path hooks() {
    return root.resolve("etc/network/if-up.d");
  }

  private Path unit(InetAddress vip) {
    return systemd().resolve(name(vip) + ".service");
  }

  private Path wanted(InetAddress vip) {
    return wants().resolve(name(vip) + ".service");
  }

  private Path hook(InetAddress vip) {
    return hooks().resolve(name(vip));
  }

  /** run-parts passes over names with other characters than letters, digits, '-' and '_'. */
  private static String name(InetAddress vip) {
    return "sluice-realserver-"
        + Addresses.kept(vip).toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]", "-");
  }

  private List<String> command(String action, InetAddress vip) {
    List<String> words = new ArrayList<>(sluice);
    words.addAll(List.of("realserver", action, Addresses.text(vip)));
    return words;
  }

  /** Without the default dependencies, as those and cloud-init's would be a cycle at boot. */
  private String unitText(InetAddress vip, List<String> add) {
    // nftables.service flushes all rules when it starts or reloads.
    boolean filters = add.contains(RefusalRule.OPTION);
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
            NOTE,
            Addresses.text(vip),
            filters ? "After=nftables.service\nReloadPropagatedFrom=nftables.service\n" : "",
            systemdQuoted("JAVA_HOME=" + javaHome),
            systemdLine(add),
            filters ? "ExecReload=" + systemdLine(add) + "\n" : "",
            systemdLine(command("remove", vip)));
  }

  private String hookText(List<String> add) {
    List<String> words = add.stream().map(Persistence::shellQuoted).toList();
    return """
    #!/bin/sh
    %s
    [ "$IFACE" = lo ] || exit 0
    JAVA_HOME=%s
    export JAVA_HOME
    exec %s
    """
        .formatted(NOTE, shellQuoted(javaHome), String.join(" ", words));
  }

  private static String systemdLine(List<String> words) {
    return String.join(" ", words.stream().map(Persistence::systemdQuoted).toList());
  }

  /** systemd.service(5): quotes group, a backslash escapes, % and $ are doubled. */
  private static String systemdQuoted(String word) {
    String escaped =
        word.replace("\\", "\\\\").replace("\"", "\\\"").replace("%", "%%").replace("$", "$$");
    return plain(word) ? word : "\"" + escaped + "\"";
  }

  private static String shellQuoted(String word) {
    return plain(word) ? word : "'" + word.replace("'", "'\\''") + "'";
  }

  private static boolean plain(String word) {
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
      Files.createDirectories(wants());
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
