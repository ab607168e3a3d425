package dev.sluice.daemon.reload;

import dev.sluice.api.ExitCode;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigFile;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.Configuration;
import dev.sluice.daemon.process.RunOptions;
import dev.sluice.daemon.process.StartException;
import dev.sluice.linux.Errno;
import dev.sluice.linux.NetworkNamespace;
import dev.sluice.linux.SyscallException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * {@code net_namespace}: the network namespace that the whole daemon lives in. It is entered by the
 * thread that starts the daemon, before any other thread or socket is made, because these inherit
 * it. It is decided once; a reload cannot move a running daemon, as with keepalived.
 *
 * @param name as for {@code ip netns add}; null: the namespace that we were started in
 * @param source reads the configuration in there, whose interfaces it names; null: there is no file
 */
public record HomeNamespace(@Nullable String name, @Nullable ConfigFile source) {

  /**
   * The daemon's namespace, and the configuration as read there.
   *
   * @param configuration null: there is no file
   */
  public record Entered(HomeNamespace home, @Nullable LoadResult configuration) {}

  /**
   * Enters the namespace that the file names.
   *
   * @throws StartException when there is no such namespace, or it cannot be entered
   */
  public static Entered enter(RunOptions options) throws StartException {
    Path file = options.configFile();
    if (file == null) {
      return new Entered(new HomeNamespace(null, null), null);
    }
    var source = new ConfigFile(file);
    LoadResult loaded = load(options, source);
    String name = wanted(loaded.configuration());
    if (name == null) {
      return new Entered(new HomeNamespace(null, source), loaded);
    }
    Path door = NetworkNamespace.named(name);
    if (!Files.exists(door)) {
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
      NetworkNamespace.enter(door);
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
    // Read it again: the first time its interfaces were looked up outside.
    source.moved();
    return new Entered(new HomeNamespace(name, source), load(options, source));
  }

  static LoadResult load(RunOptions options, ConfigFile source) {
    return source.read(ConfigEnvironment.ofThisMachine(options.configId()));
  }

  private static @Nullable String wanted(Configuration configuration) {
    return configuration.process().networkNamespace();
  }

  /** Why a configuration cannot replace the running one; null: the namespace is the same. */
  public @Nullable String refusal(Configuration next) {
    String wanted = wanted(next);
    if (Objects.equals(name, wanted)) {
      return null;
    }
    return "net_namespace "
        + (wanted == null ? "is gone" : "is '" + wanted + "'")
        + ", and a running daemon stays "
        + (name == null ? "where it was started" : "in '" + name + "'")
        + ": restart it to move it";
  }
}
