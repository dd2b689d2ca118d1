# In search results, the pages about tasks come before the reference.
search:
  boost: 2
