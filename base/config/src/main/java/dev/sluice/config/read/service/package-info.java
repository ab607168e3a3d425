/** Virtual servers with their real servers. */
@NullMarked
package dev.sluice.config.read.service;

import org.jspecify.annotations.NullMarked;
