/** Virtual servers, their real servers, sites, and service discovery. */
@NullMarked
package dev.sluice.config.model.service;

import org.jspecify.annotations.NullMarked;
