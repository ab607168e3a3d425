/**
 * The subcommands that change services while the daemon runs: {@code add}, {@code remove}, {@code
 * set}, {@code drain}, {@code undrain}, {@code maintenance}, {@code reset}, {@code block} and
 * {@code unblock}.
 *
 * <p>Each builds a {@code ServiceChange}, which {@link ServiceChangeCall} sends over the control
 * socket. The daemon validates the change and stores it as a runtime override, which takes
 * precedence over the configuration file. {@link ServerWaitCall} implements {@code --wait}, and
 * {@link HostDrainCall} drains a director that is also a real server.
 */
@NullMarked
package dev.sluice.cli.change;

import org.jspecify.annotations.NullMarked;
