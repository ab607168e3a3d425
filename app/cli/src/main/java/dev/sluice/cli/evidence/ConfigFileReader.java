package dev.sluice.cli.evidence;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.control.ControlClient;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.StoredRevision;
import dev.sluice.cli.doctor.SystemServiceCheck;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.daemon.history.AcceptedConfigStore;
import dev.sluice.diagnose.otherdaemons.DaemonDirectories;
import dev.sluice.diagnose.otherdaemons.OtherDaemon;
import dev.sluice.linux.FileError;
import dev.sluice.linux.LimitedFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads the configuration files for a bug report from the disk, so that it needs no daemon. The
 * maps hold the unmasked text by the file's name, and begin with the main file.
 */
final class ConfigFileReader {
  private ConfigFileReader() {}

  /**
   * Returns the installed file and the files that it includes.
   *
   * @param given the file that the user has named, or null for the daemon's file
   */
  static Map<String, String> installed(RuntimeDir runtime, @Nullable Path given) {
    Path main = given != null ? given : fileOfDaemon(runtime);
    Map<String, String> files = new LinkedHashMap<>();
    files.put(main.toString(), read(main));
    for (Path file :
        ConfigLoader.load(main, ConfigEnvironment.ofThisHost()).text().checksums().keySet()) {
      files.computeIfAbsent(file.toString(), _ -> read(file));
    }
    return files;
  }

  private static Path fileOfDaemon(RuntimeDir runtime) {
    int pid = DaemonDirectories.pid(runtime);
    OtherDaemon daemon = pid == 0 ? null : OtherDaemon.of(pid);
    if (daemon != null) {
      return daemon.file();
    }
    if (ControlClient.isService(runtime)) {
      return SystemServiceCheck.file();
    }
    throw CommandException.failed(
        "this user finds no running daemon, so its file is unknown: name it with -f FILE");
  }

  private static String read(Path file) {
    try {
      FileError.requireRegularFile(file);
      return decode(LimitedFile.read(file));
    } catch (IOException e) {
      throw CommandException.failed("cannot read " + file + ": " + FileError.reason(e));
    }
  }

  /** Returns the configurations that the daemon has accepted, newest first. */
  static List<Map<String, String>> accepted(RuntimeDir runtime) {
    var store = new AcceptedConfigStore(runtime);
    List<Map<String, String>> all = new ArrayList<>();
    for (StoredRevision revision : store.recent()) {
      all.add(byName(revision.files().files()));
    }
    if (all.isEmpty()) {
      throw CommandException.failed("this user finds none in " + runtime.state());
    }
    return all;
  }

  private static Map<String, String> byName(List<FileText> files) {
    Map<String, String> texts = new LinkedHashMap<>();
    for (FileText file : files) {
      texts.put(
          file.name().equals(FileText.MAIN) ? "main file" : file.name(), decode(file.bytes()));
    }
    return texts;
  }

  private static String decode(byte[] bytes) {
    return new String(bytes, StandardCharsets.UTF_8);
  }
}
