/**
 * Implements {@code sluice realserver}, which runs on a real server and prepares it for direct
 * routing or tunneling. The server must accept packets for the VIP without answering ARP for it, so
 * {@link RealServerSetup} puts the VIP on lo and hides it. {@link RealServerBootInstaller} repeats
 * that at boot, and {@link RealServerSetupScript} prints equivalent commands for a server without
 * sluice.
 */
@NullMarked
package dev.sluice.cli.realserver;

import org.jspecify.annotations.NullMarked;
