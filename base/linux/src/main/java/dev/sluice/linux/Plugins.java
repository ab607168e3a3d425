package dev.sluice.linux;

import java.io.IOException;
import java.io.InputStream;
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
import java.util.Properties;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * Loads the optional parts of sluice that depend on large libraries, such as the Kubernetes client
 * and the cloud providers' APIs (docs/development/packaging.md#plugins). Each plugin is a directory
 * of jars with its own class loader. No jar is opened until a configuration needs the plugin.
 * Thread-safe.
 */
public final class Plugins {
  private static final Map<String, ClassLoader> LOADERS = new HashMap<>();

  private Plugins() {}

  /**
   * Instantiates a plugin's class through its no-argument constructor. This sets the calling
   * thread's context class loader to the plugin's loader, because libraries find their service
   * providers there. Call it only on a thread that belongs to the plugin.
   *
   * @param plugin the name of the plugin's directory
   * @throws IOException if the plugin is not installed, is incomplete, or has another version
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
      throw unreadable(folder, e);
    }
    try (InputStream buildProperties =
        Plugins.class.getResourceAsStream("/" + pomPropertiesPath("sluice-linux"))) {
      // Classes outside a jar have no version.
      if (buildProperties != null) {
        requireVersion(folder, version(buildProperties));
      }
    }
    jars.sort(Comparator.comparing(URL::toString));
    return jars.toArray(URL[]::new);
  }

  /**
   * Checks that an installed plugin has the version of this process. The versions differ when a
   * package upgrade has replaced the plugins while the old daemon is still running.
   */
  static void requireVersion(Path folder, String runningVersion) throws IOException {
    String name = "sluice-" + folder.getFileName();
    String installed;
    try (var jar = new ZipFile(folder.resolve(name + ".jar").toFile())) {
      ZipEntry build = jar.getEntry(pomPropertiesPath(name));
      installed = build == null ? "unknown" : version(jar.getInputStream(build));
    } catch (IOException e) {
      throw unreadable(folder, e);
    }
    if (!installed.equals(runningVersion)) {
      throw new IOException(
          "the plugin %s has version %s, but this process has %s; restart sluice to finish the upgrade"
              .formatted(folder, installed, runningVersion));
    }
  }

  /** Returns the path inside a jar at which Maven records the artifact's version. */
  private static String pomPropertiesPath(String artifact) {
    return "META-INF/maven/dev.sluice/" + artifact + "/pom.properties";
  }

  private static String version(InputStream build) throws IOException {
    var properties = new Properties();
    properties.load(build);
    return properties.getProperty("version", "unknown");
  }

  private static IOException unreadable(Path folder, IOException e) {
    return new IOException(
        "cannot read the plugin " + folder + ": " + FileError.reason(e) + "; reinstall sluice", e);
  }
}
