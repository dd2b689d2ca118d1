# In search results, these rank below the guides.
search:
  boost: 0.2
