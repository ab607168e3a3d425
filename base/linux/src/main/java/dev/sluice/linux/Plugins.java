package dev.sluice.linux;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Loads the parts of sluice that bring large libraries, when a configuration first asks for them
 * (docs/development/packaging.md#plugins). Nobody else opens their jars.
 */
public final class Plugins {
  private static final Map<String, ClassLoader> LOADERS = new HashMap<>();

  private Plugins() {}

  /**
   * Creates an object of a plugin's class, by its constructor without parameters. The calling
   * thread gets the plugin's context class loader, in which libraries look for their providers; so
   * call this on a thread of the plugin's own.
   *
   * @param plugin the name of its folder
   * @throws IOException the plugin is not installed, or incomplete
   */
  public static <T> T create(String plugin, String className, Class<T> type) throws IOException {
    ClassLoader loader = loader(plugin);
    Thread.currentThread().setContextClassLoader(loader);
    try {
      return Class.forName(className, true, loader).asSubclass(type).getConstructor().newInstance();
    } catch (ReflectiveOperationException | LinkageError e) {
      throw new IOException(
          "the plugin " + plugin + " is incomplete (" + e + "); reinstall sluice", e);
    }
  }

  private static synchronized ClassLoader loader(String plugin) throws IOException {
    ClassLoader loader = LOADERS.get(plugin);
    if (loader == null) {
      loader = new URLClassLoader(plugin, jars(plugin), Plugins.class.getClassLoader());
      LOADERS.put(plugin, loader);
    }
    return loader;
  }

  private static URL[] jars(String plugin) throws IOException {
    String root = System.getProperty("sluice.plugins");
    if (root == null) {
      // Tests have the plugin on their class path.
      return new URL[0];
    }
    Path folder = Path.of(root, plugin);
    List<URL> jars = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(folder, "*.jar")) {
      for (Path file : files) {
        jars.add(file.toUri().toURL());
      }
    } catch (IOException e) {
      throw new IOException(
          "cannot read the plugin " + folder + ": " + FileError.reason(e) + "; reinstall sluice",
          e);
    }
    jars.sort(Comparator.comparing(URL::toString));
    return jars.toArray(URL[]::new);
  }
}
