/**
 * Implements {@code sluice init}, which creates the first configuration of a cluster. {@link
 * InitWizard} collects the directors, the VIP and the servers, {@link NewClusterTemplate} generates
 * the texts, and {@link InitCommand} writes the files.
 */
@NullMarked
package dev.sluice.cli.init;

import org.jspecify.annotations.NullMarked;
