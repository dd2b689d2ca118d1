"""The parts of tools/campaigns/lived-in. Other programs start with `campaigns.lived_in.fixture`."""
