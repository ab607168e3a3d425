package dev.sluice.daemon.reload;

import dev.sluice.api.ExitCode;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigFile;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.Configuration;
import dev.sluice.daemon.process.RunOptions;
import dev.sluice.daemon.process.StartException;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.Errno;
import dev.sluice.linux.NetworkNamespace;
import dev.sluice.linux.SyscallException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The network namespace in which the whole daemon runs ({@code net_namespace}). The main thread
 * enters it before the subsystems create their threads and sockets, because these inherit it. As in
 * keepalived, the namespace is fixed at the start, and a reload cannot change it.
 *
 * @param name the name as given to {@code ip netns add}, or null for the namespace in which the
 *     process was started
 * @param source the configuration file, whose interface names are resolved in this namespace; null
 *     if the daemon has no file
 */
public record DaemonNamespace(@Nullable String name, @Nullable ConfigFile source) {

  /**
   * The result of {@link #enter}: the namespace, and the configuration as it was read inside it.
   *
   * @param configuration null if the daemon has no file
   * @param refusal why the configuration is the last accepted one instead of the daemon's file;
   *     null if it is the daemon's file
   */
  public record Entered(
      DaemonNamespace namespace, @Nullable LoadResult configuration, @Nullable Diagnosis refusal) {
    Entered(DaemonNamespace namespace, @Nullable LoadResult configuration) {
      this(namespace, configuration, null);
    }
  }

  /**
   * Reads the configuration file, and moves the calling thread into the namespace that the file
   * names, if any.
   *
   * @throws StartException if the namespace does not exist or cannot be entered
   */
  public static Entered enter(RunOptions options) throws StartException {
    Path file = options.configFile();
    if (file == null) {
      return new Entered(new DaemonNamespace(null, null), null);
    }
    var source = new ConfigFile(file);
    LoadResult loaded = load(options, source);
    String name = configuredName(loaded.configuration());
    if (name == null) {
      return new Entered(new DaemonNamespace(null, source), loaded);
    }
    Path namespaceFile = NetworkNamespace.named(name);
    if (!Files.exists(namespaceFile)) {
      throw new StartException(
          ExitCode.FAILED,
          file
              + ": there is no network namespace '"
              + name
              + "' (net_namespace): make it with 'ip netns add "
              + name
              + "', or remove the line");
    }
    try {
      NetworkNamespace.enter(namespaceFile);
    } catch (SyscallException e) {
      throw new StartException(
          ExitCode.FAILED,
          file
              + ": cannot "
              + e.getMessage()
              + (e.is(Errno.EPERM) || e.is(Errno.EACCES)
                  ? ": run as root, or with CAP_SYS_ADMIN"
                  : ": make it again with 'ip netns add " + name + "'"));
    }
    // Read the file again, because the first read resolved its interfaces in the original
    // namespace.
    source.onNamespaceChanged();
    return new Entered(new DaemonNamespace(name, source), load(options, source));
  }

  static LoadResult load(RunOptions options, ConfigFile source) {
    return source.read(ConfigEnvironment.ofThisHost(options.configId()));
  }

  private static @Nullable String configuredName(Configuration configuration) {
    return configuration.process().networkNamespace();
  }

  /**
   * Returns an error message if a new configuration names another namespace, and otherwise null.
   */
  public @Nullable String refusal(Configuration next) {
    String nextName = configuredName(next);
    if (Objects.equals(name, nextName)) {
      return null;
    }
    return "net_namespace "
        + (nextName == null ? "is gone" : "is '" + nextName + "'")
        + ", and a running daemon stays "
        + (name == null ? "where it was started" : "in '" + name + "'")
        + ": restart it to move it";
  }
}
