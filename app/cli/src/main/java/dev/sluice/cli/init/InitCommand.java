package dev.sluice.cli.init;

import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.command.SudoUser;
import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.OptionParsers;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.cli.doctor.DoctorCommand;
import dev.sluice.cli.help.SubcommandRunner;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.daemon.history.ConfigFileReplacer;
import dev.sluice.daemon.plane.PlaneKindForecast;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.FileError;
import dev.sluice.linux.UnixAccounts;
import dev.sluice.linux.process.DaemonUser;
import dev.sluice.linux.state.AtomicFile;
import dev.sluice.rollout.WorkingCopy;
import dev.sluice.sync.key.KeyFileException;
import dev.sluice.sync.key.KeyRotation;
import java.io.Console;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice init}, which writes the first configuration file and the sync key of a
 * new cluster, and activates nothing. {@link InitWizard} collects the values, and {@link
 * NewClusterTemplate} generates the file and the remaining steps. If this host is one of the
 * directors, the subcommand also runs {@code sluice doctor}.
 */
public final class InitCommand implements Subcommand {
  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Writes one configuration file for all directors, creates their shared key"
                + " unless it exists, runs 'sluice doctor', and prints the remaining steps. The"
                + " command activates nothing.",
            "On a terminal, it asks for the values that you have not given as options.");
    Declare.argument(
        spec, "FILE", "0..1", "the file to write (default: sluice.conf in the current directory)");
    Declare.values(
        spec, "--director", "NAME=ADDRESS", "a director; repeat it, highest priority first");
    Declare.values(spec, "--vip", "ADDRESS", "the virtual address, optionally with /PREFIX");
    Declare.values(
        spec, "--port", "PORT", "a TCP port of the service; may be repeated (default: 80)");
    Declare.values(
        spec, "--server", "ADDRESS", "a real server, which may be a director; may be repeated");
    Declare.values(
        spec, "--program", "NAME", "instead of servers: a program on the directors, such as nginx");
    Declare.values(
        spec,
        "--method",
        "METHOD",
        "forwarding by DR, NAT or FNAT (default: DR); " + FullNat.CAVEAT);
    Declare.values(spec, "--router-id", "ID", "the VRRP router ID, 1 to 255 (default: 51)");
    Declare.value(
        spec, "--key", "FILE", "the key file on every director (default: /etc/sluice/sync.key)");
    Declare.flag(spec, "--force", "replace FILE if it exists; a key is never replaced");
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example(
            "Write the configuration of a new cluster by answering questions", "sluice init"),
        new Example(
            "Balance over two real servers",
            "sluice init --director lb1=192.0.2.11 --director lb2=192.0.2.12 --vip"
                + " 192.0.2.10 --server 192.0.2.21 --server 192.0.2.22"),
        new Example(
            "Balance over nginx on the directors themselves, so that both serve clients",
            "sluice init --director lb1=192.0.2.11 --director lb2=192.0.2.12 --vip"
                + " 192.0.2.10 --server 192.0.2.11 --server 192.0.2.12"),
        new Example(
            "Keep the VIP on a director where nginx is running",
            "sluice init --director lb1=192.0.2.11 --director lb2=192.0.2.12 --vip"
                + " 192.0.2.10 --program nginx --port 80"),
        new Example(
            "Create only a VIP, to which you add your own track_script or notify script",
            "sluice init --director lb1=192.0.2.11 --director lb2=192.0.2.12 --vip"
                + " 192.0.2.10"));
  }

  @SuppressWarnings("SystemConsoleNull") // JDK 25 returns null if there is no terminal
  @Override
  public int run(ParseResult line, Context context) {
    Console console = System.console();
    InitWizard.Dialog dialog =
        console != null && console.isTerminal() ? prompt -> console.readLine("%s", prompt) : null;
    Path file = OptionParsers.path("init", line.matchedPositionalValue(0, "sluice.conf"));
    requireKeyAccess(
        OptionParsers.path(
            "init --key", line.matchedOptionValue("--key", Cluster.DEFAULT_KEY.toString())));
    boolean exists = Files.exists(file, LinkOption.NOFOLLOW_LINKS);
    if (exists && !line.hasMatchedOption("--force") && !confirmsOverwrite(dialog, file)) {
      throw CommandException.failed(
          file + " exists and was not changed: name another file, or replace it with --force");
    }
    NewClusterTemplate cluster = new InitWizard(line, dialog).run();
    if (cluster.key().normalize().equals(file.normalize())) {
      throw CommandException.usage("init: FILE and --key must be two files");
    }
    var machine = ConfigEnvironment.ofThisHost();
    boolean onDirector =
        cluster.directors().stream().anyMatch(each -> machine.isHostAddress(each.address()));
    boolean ipvs =
        onDirector
            && !cluster.servers().isEmpty()
            && PlaneKindForecast.of(context.runtime(), null).decision().isIpvs();
    if (ipvs && cluster.method() == NewClusterTemplate.Method.FNAT) {
      throw CommandException.failed(
          "this machine cannot forward with eBPF, and IPVS has no full NAT: use --method DR or NAT");
    }
    PrintStream out = context.terminal().out();
    out.println(ensureKey(cluster.key()));
    out.println(write(file, cluster.configuration(ipvs).getBytes(StandardCharsets.UTF_8), exists));
    if (!exists) {
      SudoUser.uid(context.terminal().environment()).ifPresent(uid -> giveToFolderOwner(file, uid));
    }
    if (onDirector) {
      warnOfOtherNetworks(cluster, out);
      out.println("\nsluice doctor -f " + file);
      if (SubcommandRunner.run(
              "doctor", new DoctorCommand(), List.of("-f", file.toString()), context)
          != ExitCode.OK) {
        out.println("Fix what fails above, on every director, before the last step.");
      }
    } else {
      out.println(
          "\nThis machine has no director's address: run 'sluice doctor' on each director.");
    }
    out.print(
        "\nRemaining steps:\n\n"
            + cluster.remainingSteps(
                file, ipvs, SudoUser.uid(context.terminal().environment()).isPresent()));
    return ExitCode.OK;
  }

  /**
   * Warns about a VIP or a direct-routing server outside the directors' network. This is probably a
   * typing error, and no health check would find it.
   */
  private static void warnOfOtherNetworks(NewClusterTemplate cluster, PrintStream out) {
    Map<InetAddress, String> needs = new LinkedHashMap<>();
    needs.put(cluster.vip().address(), "clients need a route to it");
    if (cluster.method() == NewClusterTemplate.Method.DR) {
      cluster
          .servers()
          .forEach(server -> needs.put(server, "DR does not pass a router; see --method"));
    }
    needs.forEach((address, need) -> {
      if (InitWizard.localPrefix(address, cluster.directors()).isEmpty()) {
        out.println(
            "warning: " + Addresses.text(address) + " is not in the directors' network: " + need);
      }
    });
  }

  private static boolean confirmsOverwrite(InitWizard.@Nullable Dialog dialog, Path file) {
    return dialog != null && dialog.confirms(file + " exists. Replace it?");
  }

  /** Fails before the first question, so that no answer is wasted. */
  private static void requireKeyAccess(Path key) {
    Path existing = key.toAbsolutePath();
    while (!Files.exists(existing)) {
      existing = existing.resolveSibling("");
    }
    if (Files.isDirectory(existing)
        && !Files.isWritable(existing)
        && UnixAccounts.effectiveUid() != 0) {
      throw CommandException.failed(
          "init needs root to create " + key + ": run 'sudo sluice init'");
    }
  }

  private static String ensureKey(Path key) {
    if (Files.isRegularFile(key)) {
      return "kept the existing key " + key;
    }
    try (var _ = DaemonUser.at(key)) {
      AtomicFile.createFolderOf(key);
      KeyRotation.create(key);
      return "created the key " + key;
    } catch (KeyFileException e) {
      throw CommandException.failed(String.valueOf(e.getMessage()));
    } catch (IOException e) {
      throw CommandException.failed(
          "cannot create " + key + ": " + FileError.reason(e) + "; run this as root");
    }
  }

  /** Lets the user of sudo read and edit a new file in a folder of that user's own. */
  private static void giveToFolderOwner(Path file, int uid) {
    try {
      if (Files.getAttribute(file.toAbsolutePath().resolveSibling(""), "unix:uid").equals(uid)) {
        Path _ = Files.setAttribute(file, "unix:uid", uid, LinkOption.NOFOLLOW_LINKS);
      }
    } catch (IOException _) {
      // The file stays root's, and the printed commands still work.
    }
  }

  private static String write(Path file, byte[] text, boolean replace) {
    try (var _ = DaemonUser.at(file)) {
      if (replace) {
        FileError.requireRegularFile(file);
        ConfigFileReplacer.of(file.toString()).install(text);
      } else {
        AtomicFile.createSynced(file, text, "rw-r--r--");
      }
    } catch (IOException e) {
      throw CommandException.failed("cannot write " + file + ": " + FileError.reason(e));
    }
    try {
      WorkingCopy.onInit(file, text);
      return "wrote " + file;
    } catch (IOException e) {
      return "wrote %s\nwarning: cannot write to %s: %s; applying this file may undo later changes"
          .formatted(file, file.resolveSibling(".sluice"), FileError.reason(e));
    }
  }
}
