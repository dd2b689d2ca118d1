# In search results, the pages for users come first.
search:
  boost: 0.3
